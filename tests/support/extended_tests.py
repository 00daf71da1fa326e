# SPDX-License-Identifier: Apache-2.0
"""Further cases and long-running scenarios of what `make test` covers. They count as slow, but unlike other slow tests
they run under the sanitizers."""

import re

# For each file, regular expressions for the start of a test's name, after `test_`. `(?!…)` names the cases that stay in
# `make test`.
EXTENDED = {
    "chaos/test_delivery_kills.py": [r"an_uncommitted_delivery_is_not_repeated\[(?!third-batch-synced).*rabbitmq"],
    "chaos/test_power_cuts.py": [
        r"a_copy_loses_power_at_each_sync\[out.(json|jsonl.gz|csv)-clean",
        r"a_copy_loses_power_at_each_sync\[.*parquet",
    ],
    "cluster/test_address_changes.py": ["(?!old_settings|a_respelled_host)"],
    "cluster/test_restores.py": [r"(?!nothing_later_is_lost\[running)"],
    "cluster/test_mysql_fencing.py": ["an_owner_that_freezes"],
    "deploy/test_install.py": ["the_archive_runs_in_a_root_without_libraries"],
    "deploy/test_monitoring.py": ["a_real_prometheus_reads"],
    "endpoints/test_avro_files.py": [
        r"generated_records\w+\[null",
        r"a_damaged_file\w+\[(bomb|nulls)",
        "a_table_keeps",
    ],
    "endpoints/test_conformance.py": [
        r"\w+\[s3-(rabbitmq|embedded)",
        r"a_message_comes_through_whole\[(?!kafka|file)\w+-rabbitmq",
        r"our_process_is_killed_between_a_delivery_and_its_note\[(?!file|postgres)\w+-embedded",
        r"what_a_source_queues_again_after_a_crash_is_stored_once\[(?!file|kafka)",
        r"(our_process_is_killed_between_a_delivery_and_its_note|split_and_routed|a_copy_peeks_limits_drains_and_restarts)\[mqttold",
        r"(a_server_that_is_away_is_named|check_config_says_whether_it_is_there)\[(amqp|mongodb)",
        r"(a_copy_peeks_limits_drains_and_restarts|split_and_routed|a_source_made_anew\w+)\[(?!file|kafka|postgres|sqlite)",
    ],
    "endpoints/test_connecting.py": [r"a_certificate_error\w+\[(?!authority)"],
    "endpoints/test_copy_mistakes.py": [
        r"only_a_source\w+\[(kafka|mqtt)",
        "mistakes_in_(kafka|mongodb|mysql)",
        "a_stream_that_is_read",
    ],
    "endpoints/test_database_mirrors.py": [
        r"a_table_that_another_flow\w+\[(?!mirror)",
        r"a_change_that_the_mirror_refuses\w+\[n int",
    ],
    "endpoints/test_debezium.py": ["documents_pass_through_a_file"],
    "endpoints/test_failing_records.py": ["batches_shrink", "a_document_that"],
    "endpoints/test_many_flows.py": ["a_frozen_server"],
    "endpoints/test_http_source.py": [
        r"a_poll_brings_only_what_is_new\[(?!first-link|last-(cursor|page))",
        "a_page_larger",
    ],
    "endpoints/test_kafka_avro.py": ["a_source_waits", r"a_destination_waits\w+\[(?!404)", "each_topic_of"],
    "endpoints/test_log_sources.py": [
        r"the_opentelemetry_sdk_reaches_the_log\[(grpc-gzip|http--)",
        "otlp_refuses_masses",
    ],
    "endpoints/test_mirror.py": [
        r"source_and_mirror_end_equal\[(mongodb-postgres|postgres-mongodb)",
        r"source_and_mirror_end_equal\[mongodb-mongodb",
    ],
    "endpoints/test_mongodb_mirrors.py": ["sqlite_is_mirrored", "other_destinations_get"],
    "endpoints/test_parquet.py": [r"generated\w+\[(?!0)"],
    "endpoints/test_mysql.py": [
        r"(postgresql_is|a_server_without|a_frozen_server|a_user_with|a_cursor_row|verify_sees|rounding_on|documents_are)",
        r"a_time_cursor\w+\[query",
        r"a_single_read_resumes\[(?!varchar)",
    ],
    "endpoints/test_postgres_changes.py": [
        "a_large_transaction_passes_in_bounded_memory",
        "back_pressure_keeps_the_connection",
    ],
    "endpoints/test_postgres_migrations.py": [
        r"a_table_is_altered_during_the_snapshot_of_another\[(?!using|truncate|detach)",
        r"a_table_that_loses_its_identity_leaves_the_publication\[(?!key)",
        r"the_key_changes_while_changes_are_unread\[(True-FULL|False-DEFAULT)",
        r"a_table_is_altered_while\w+\[(?!using)",
    ],
    "endpoints/test_mysql_changes.py": ["(?!logged_values|only_committed|migrations_take|check_config)"],
    "endpoints/test_postgres_mirrors.py": [
        "a_repeated_snapshot_without_a_key",
        r"a_table_without_a_key_is_mirrored\[,",
        r"a_value_that_would_be_rounded\w+\[(?!numeric\(6,2\))",
        r"what_is_enabled_for_replicas\w+\[rule",
        r"(triggers_and_rules|without_the_privilege)\w+\[CREATE RULE",
    ],
    "endpoints/test_postgres_restores.py": [r"a_restored_source_stays_stopped\[(?!True-True-False)"],
    "endpoints/test_s3.py": ["a_frozen_server", "a_broken_download", "an_endless_line", r"a_kill_between\w+\[False"],
    "endpoints/test_s3_formats.py": ["avro_on_kafka"],
    "endpoints/test_templates.py": ["more_topics_than_stay_open"],
    "support/test_support.py": ["a_server_ends_with_whoever_started_it", "what_was_confirmed_survives"],
    "system/test_custom_services.py": [
        r"(?!the_service_is_told_who_called)\w+\[.*separate",
        r"the_backlog_\w+\[(close|reset|TO)-rabbitmq",
        r"other_answers_and_explicit_attempts_count\[rabbitmq",
        r"(the_service_is_told_who_called|equal_keys\w+)\[rabbitmq",
    ],
    "system/test_go_rpc.py": [r"ten_thousand_calls_at_once_keep_their_answers\[(?!gob)"],
    "system/test_large_pages.py": [r"a_page_of_escapes\w+\[g?rpc"],
    "system/test_mongodb.py": [r"mongodb_is_restarted_under_load\[stop"],
    "system/test_postgresql_servers.py": [r"a_standby_alone_serves_log_ins\[(?!more0)"],
    "system/test_services.py": ["they_start_in_any_order", "make_run_services_starts"],
    "system/test_smtp.py": [
        r"kill_9_under_load_sends_nothing_again_that_was_noted\[a service",
        "a_server_that_stops_for_seconds",
    ],
    "system/test_smtp_relays.py": [r"through_rabbitmq_and_services\w+\[g?rpc"],
    "system/test_transfer.py": ["an_import_that_was_killed"],
}


def is_extended(test_id):
    file, _, name = test_id.partition("::test_")
    return any(re.match(pattern, name) for pattern in EXTENDED.get(file, ()))
