# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
flexi_library(flexi_pipeline
  SOURCES intake/admission.cpp intake/appender.cpp admin/backlogs.cpp admin/dead_letters.cpp
          delivery/destination_client.cpp flow.cpp flow_metrics.cpp ids.cpp delivery/outgoing_batch.cpp pipeline.cpp
          progress.cpp admin/receipts.cpp admin/reconcile.cpp intake/redelivery_filter.cpp admin/retention.cpp
          delivery/batch_sender.cpp delivery/request_sender.cpp delivery/sender.cpp steps/shape.cpp
          intake/source_reader.cpp intake/source_batches.cpp thread_scheduler.cpp admin/controls.cpp
          admin/message_filter.cpp admin/replay.cpp admin/search.cpp intake/waiters.cpp delivery/window.cpp
          intake/write_through.cpp intake/writer.cpp cluster/assignment.cpp cluster/group_filter.cpp
          cluster/membership.cpp cluster/reports.cpp cluster/stored_replies.cpp cluster/supervise_tasks.cpp
          cluster/supervisor.cpp steps/forwarder.cpp admin/lineage.cpp steps/output_sender.cpp
          delivery/cursor_state.cpp delivery/range_plan.cpp delivery/range_sender.cpp
          cluster/address_book.cpp delivery/server_slots.cpp delivery/cursor_committer.cpp
          delivery/destination_health.cpp intake/deferred_batches.cpp intake/retained_meter.cpp
          intake/snapshot_waits.cpp steps/step_run.cpp steps/step_pool.cpp steps/early_steps.cpp
          intake/batch_locator.cpp intake/unwritten_batches.cpp intake/batch_recovery.cpp intake/lag_meter.cpp
          delivery/rejection_streaks.cpp cluster/parts.cpp cluster/part_assignment.cpp cluster/part_status.cpp
          cluster/part_tasks.cpp cluster/supervise_parts.cpp cluster/former_group_ids.cpp cluster/part_locator.cpp
          cluster/part_recovery.cpp cluster/part_reading.cpp rendered_batch.cpp intake/loss_account.cpp
          intake/loss_meter.cpp intake/read_ahead.cpp admin/corrections.cpp
  LINKS flexi_content
  PRIVATE_LINKS flexi_json_codec flexi_expressions PkgConfig::XXHASH)
flexi_test(ids_test SOURCES ids_test.cpp rendered_batch_test.cpp intake/intake_test.cpp LINKS flexi_pipeline PkgConfig::XXHASH)
flexi_test(destination_client_test SOURCES delivery/destination_client_test.cpp thread_scheduler_test.cpp cluster/reports_test.cpp delivery/open_schedule_test.cpp LINKS flexi_pipeline)
target_link_libraries(flexi_pipeline PRIVATE flexi_formats flexi_postgres_rows)
