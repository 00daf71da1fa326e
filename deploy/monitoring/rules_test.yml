# SPDX-License-Identifier: Apache-2.0
# promtool test rules rules_test.yml
rule_files: [rules.yml]
evaluation_interval: 15s

tests:
  - name: nothing fires while all is well
    interval: 15s
    input_series:
      - {series: 'up{job="flexiconnect", service="broker-service", instance="b:80"}', values: 1x80}
      - {series: 'up{job="flexiconnect", service="authentication-service", instance="a:80"}', values: 1x80}
      - {series: 'up{job="flexiconnect", service="logger-service", instance="l:80"}', values: 1x80}
      - {series: 'up{job="flexiconnect", service="mail-service", instance="m:80"}', values: 1x80}
      - {series: 'up{job="flexiconnect", service="listener-service", instance="q:80"}', values: 1x80}
      - {series: 'up{job="flexiconnect", service="front-end", instance="f:80"}', values: 1x80}
      - {series: 'flexi_ready{service="broker-service", instance="b:80"}', values: 1x80}
      - {series: 'flexiconnect_ledger_unaccounted{instance="b:80"}', values: 0x30 -2x20 0x30}
      - {series: 'flexiconnect_ledger_not_asked{instance="b:80"}', values: 0x80}
      - {series: 'flexi_amqp_dead_lettered_total{instance="q:80"}', values: 7x80}
      - {series: 'flexi_amqp_queue_messages{queue="flexi.log"}', values: 0+20x80}
      - {series: 'flexi_amqp_queue_messages{queue="flexi.log.dlq"}', values: 20000x80}
      - {series: 'flexi_amqp_queue_consumers{queue="flexi.log"}', values: 2x80}
      - {series: 'flexi_amqp_queue_consumers{queue="flexi.log.retry.1000ms"}', values: 0x80}
      - {series: 'flexi_spool_oldest_age_seconds{instance="b:80"}', values: 0x80}
      - {series: 'flexi_http_requests_total{status="2xx"}', values: 0+1000x80}
      - {series: 'flexi_http_requests_total{status="5xx"}', values: 0+5x80}
      - {series: 'flexi_request_duration_seconds_bucket{action="log", le="0.1"}', values: 0+100x80}
      - {series: 'flexi_request_duration_seconds_bucket{action="log", le="+Inf"}', values: 0+100x80}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 19m, exp_samples: [{labels: '{}', value: 0}]}

  - name: one message is lost
    interval: 15s
    input_series:
      - {series: 'flexiconnect_ledger_unaccounted{instance="b:80"}', values: 0x3 1x40}
    alert_rule_test:
      - {eval_time: 2m, alertname: MessagesUnaccounted, exp_alerts: []}
      - eval_time: 4m
        alertname: MessagesUnaccounted
        exp_alerts:
          - exp_labels: {severity: page, instance: "b:80"}
            exp_annotations:
              summary: "1 accepted messages are neither stored, dead-lettered, discarded, expired nor in flight"
              action: "flexiconnect ledger shows the action and transport; look the messages up with flexiconnect receipt"

  - name: a message is a dead letter
    interval: 15s
    input_series:
      - {series: 'flexi_amqp_dead_lettered_total{instance="q:80"}', values: 0x8 1x60}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="DeadLettersGrow"}) or vector(0)', eval_time: 1m, exp_samples: [{labels: '{}', value: 0}]}
      - {expr: 'count(ALERTS{alertname="DeadLettersGrow", alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="DeadLettersGrow"}) or vector(0)', eval_time: 16m, exp_samples: [{labels: '{}', value: 0}]}

  - name: the queue is long, nobody consumes, the spool waits and refuses, a process is not ready and another gone
    interval: 15s
    input_series:
      - {series: 'flexi_amqp_queue_messages{queue="flexi.log", instance="b:80"}', values: 0x4 20000x60}
      - {series: 'flexi_amqp_queue_consumers{queue="flexi.log", instance="b:80"}', values: 2x4 0x60}
      - {series: 'flexi_spool_oldest_age_seconds{instance="b:80"}', values: 0+15x60}
      - {series: 'flexi_spool_refused_total{instance="b:80"}', values: 0x20 0+3x40}
      - {series: 'flexi_spool_orphans{instance="b:80"}', values: 0x4 1x60}
      - {series: 'flexi_ready{service="logger-service", instance="l:80"}', values: 1x4 0x60}
      - {series: 'up{job="flexiconnect", service="mail-service", instance="m:80"}', values: 1x4 0x60}
      - {series: 'flexi_smtp_unnoted{instance="m:80"}', values: 0x4 1x60}
      - {series: 'flexi_database_failed_commits_total{instance="b:80"}', values: 0x20 0+1x40}
      - {series: 'flexi_mongodb_failed_batches_total{instance="l:80"}', values: 0+1x60}
      - {series: 'flexi_postgres_connect_failures_total{instance="a:80"}', values: 0+1x60}
      - {series: 'flexi_lockout_delays_total{instance="a:80"}', values: 0+3x60}
      - {series: 'flexiconnect_ledger_not_asked{instance="b:80"}', values: 1x60}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname!="ServiceAbsent"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="QueueGrows"}', value: 1}
          - {labels: '{alertname="QueueHasNoConsumer"}', value: 1}
          - {labels: '{alertname="SpoolFills"}', value: 1}
          - {labels: '{alertname="SpoolRefuses"}', value: 1}
          - {labels: '{alertname="SpoolOrphaned"}', value: 1}
          - {labels: '{alertname="NotReady"}', value: 1}
          - {labels: '{alertname="ProcessDown"}', value: 1}
          - {labels: '{alertname="MailsUnnoted"}', value: 1}
          - {labels: '{alertname="DiskRefuses"}', value: 1}
          - {labels: '{alertname="MongoRefuses"}', value: 1}
          - {labels: '{alertname="PostgresUnreachable"}', value: 1}
          - {labels: '{alertname="LoginsAreGuessed"}', value: 1}
          - {labels: '{alertname="LedgerIncomplete"}', value: 1}
      # The mail service's one process is down, the others are absent.
      - {expr: 'count(ALERTS{alertstate="firing", alertname="ServiceAbsent"})', eval_time: 10m, exp_samples: [{labels: '{}', value: 5}]}

  - name: a source and a destination fail, and another destination fails briefly
    interval: 15s
    input_series:
      - {series: 'flexi_destination_failing{action="orders", destination="erp"}', values: 1x80}
      - {series: 'flexi_destination_overdue_seconds{action="orders", destination="erp"}', values: 0+15x80}
      - {series: 'flexi_destination_failing{action="orders", destination="crm"}', values: 0x65 1x15}
      - {series: 'flexi_destination_overdue_seconds{action="orders", destination="crm"}', values: 0x65 0+15x15}
      - {series: 'flexi_source_failing{action="orders", source="shop"}', values: 1x80}
      - {series: 'flexi_source_retained_bytes{action="orders", source="shop"}', values: 0+200000000x80}
      - {series: 'flexi_source_retained_bytes{action="users", source="crm"}', values: 20000000x80}
    promql_expr_test:
      - expr: 'count by (alertname, destination) (ALERTS{alertstate="firing", alertname!="ServiceAbsent"})'
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="DestinationFails", destination="erp"}', value: 1}
          - {labels: '{alertname="DestinationLags", destination="erp"}', value: 1}
          - {labels: '{alertname="SourceFails"}', value: 1}
          - {labels: '{alertname="SlotRetainsWal"}', value: 1}

  - name: requests are slow and fail
    interval: 15s
    input_series:
      - {series: 'flexi_request_duration_seconds_bucket{action="log", le="1"}', values: 0+50x60}
      - {series: 'flexi_request_duration_seconds_bucket{action="log", le="2.5"}', values: 0+100x60}
      - {series: 'flexi_request_duration_seconds_bucket{action="log", le="+Inf"}', values: 0+100x60}
      - {series: 'flexi_request_duration_seconds_bucket{action="auth", le="1"}', values: 0+50x60}
      - {series: 'flexi_request_duration_seconds_bucket{action="auth", le="2.5"}', values: 0+100x60}
      - {series: 'flexi_request_duration_seconds_bucket{action="auth", le="+Inf"}', values: 0+100x60}
      - {series: 'flexi_http_requests_total{status="2xx"}', values: 0+100x60}
      - {series: 'flexi_http_requests_total{status="5xx"}', values: 0+5x60}
      - {series: 'flexi_way_errors_total{action="log", way="grpc"}', values: 0+5x60}
      - {series: 'flexi_way_duration_seconds_count{action="log", way="grpc"}', values: 0+20x60}
    promql_expr_test:
      - expr: 'count by (alertname, action) (ALERTS{alertstate="firing", alertname!="ServiceAbsent"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="SlowRequests", action="log"}', value: 1}
          - {labels: '{alertname="CallersFail"}', value: 1}
          - {labels: '{alertname="WayFails", action="log"}', value: 1}

  - name: a single refusal fires for 15 minutes, but unknown actions and missed scrapes do not
    interval: 1m
    input_series:
      - {series: 'flexi_access_refused_total{action="(other)"}', values: 0+5x60}
      - {series: 'flexi_access_refused_total{action="first"}', values: _x30 1x30}
      - {series: 'flexi_access_refused_total{action="again"}', values: 3x29 4x30}
      - {series: 'flexi_access_refused_total{action="gap"}', values: 3x9 _x15 3x35}
    promql_expr_test:
      - expr: &refused 'count by (action) (ALERTS{alertstate="firing", alertname="RequestsRefused"})'
        eval_time: 29m
        exp_samples: []
      - expr: *refused
        eval_time: 32m
        exp_samples:
          - {labels: '{action="first"}', value: 1}
          - {labels: '{action="again"}', value: 1}
      - expr: *refused
        eval_time: 47m
        exp_samples: []

  - name: a single process that collects messages for an hourly object is healthy
    interval: 1m
    input_series:
      - {series: 'up{job="flexiconnect", instance="p:80"}', values: 1x70}
      - {series: 'flexi_destination_oldest_seconds{instance="p:80", action="a", destination="d"}', values: 0+60x60}
      - {series: 'flexi_destination_overdue_seconds{instance="p:80", action="a", destination="d"}', values: 0x60}
      - {series: 'flexi_destination_collected_messages{instance="p:80", action="a", destination="d"}', values: 0+1000x60}
      - {series: 'flexi_queue_depth{instance="p:80"}', values: 0+1000x60}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 55m, exp_samples: [{labels: '{}', value: 0}]}
      # Its target is gone by then.
      - {expr: 'count(ALERTS{alertname="ServiceAbsent"})', eval_time: 80m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a flow falls behind and exhausts its process
    interval: 1m
    input_series:
      - {series: 'up{job="flexiconnect", instance="p:80"}', values: 1x70}
      - {series: 'flexi_source_lag_seconds{action="a", source="s"}', values: 0+30x70}
      - {series: 'flexi_source_paused{action="a", source="s"}', values: 1x70}
      - {series: 'flexi_destination_paused{instance="p:80", action="a", destination="d"}', values: 1x70}
      - {series: 'flexi_destination_overdue_seconds{instance="p:80", action="a", destination="d"}', values: 90x70}
      - {series: 'flexi_quota_used_ratio{action="a"}', values: 1x70}
      - {series: 'flexi_quota_full{action="a"}', values: 1x70}
      - {series: 'flexi_journal_disk_used_bytes{instance="p:80"}', values: 900x70}
      - {series: 'flexi_journal_disk_free_bytes{instance="p:80"}', values: 100x70}
      - {series: 'process_resident_memory_bytes{instance="p:80"}', values: 95x70}
      - {series: 'flexi_process_memory_limit_bytes{instance="p:80"}', values: 100x70}
      - {series: 'process_cpu_seconds_total{instance="p:80"}', values: 0+115x70}
      - {series: 'flexi_process_cpu_limit_cores{instance="p:80"}', values: 2x70}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="SourceLags"}', value: 1}
          - {labels: '{alertname="DeliveriesAreSlow"}', value: 1}
          - {labels: '{alertname="SourcePaused"}', value: 1}
          - {labels: '{alertname="DestinationPaused"}', value: 1}
          - {labels: '{alertname="QuotaFills"}', value: 1}
          - {labels: '{alertname="QuotaFull"}', value: 1}
          - {labels: '{alertname="JournalFillsDisk"}', value: 1}
          - {labels: '{alertname="MemoryHigh"}', value: 1}
          - {labels: '{alertname="CpuSaturated"}', value: 1}

  - name: a loss is reported for a day, across a restart
    interval: 1m
    input_series:
      # The test's clock begins at 0, so this loss is a day old after 15 minutes.
      - {series: 'flexi_source_last_loss_timestamp_seconds{instance="p:80", action="a", source="s"}', values: 0x3 -85500x3 stale}
      - {series: 'flexi_source_last_loss_timestamp_seconds{instance="q:80", action="a", source="s"}', values: _x8 -85500x12}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="SourceLostMessages"}) or vector(0)', eval_time: 3m, exp_samples: [{labels: '{}', value: 0}]}
      - {expr: 'count(ALERTS{alertname="SourceLostMessages"})', eval_time: 12m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="SourceLostMessages"}) or vector(0)', eval_time: 17m, exp_samples: [{labels: '{}', value: 0}]}
