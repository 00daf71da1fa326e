# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
flexi_library(flexi_pipeline
  SOURCES admission.cpp appender.cpp backlogs.cpp dead_letters.cpp destination_client.cpp flow.cpp flow_metrics.cpp ids.cpp outgoing_batch.cpp pipeline.cpp progress.cpp receipts.cpp
          reconcile.cpp redelivery_filter.cpp retention.cpp batch_sender.cpp request_sender.cpp sender.cpp shape.cpp source_reader.cpp source_batches.cpp thread_scheduler.cpp
          controls.cpp message_filter.cpp replay.cpp search.cpp waiters.cpp window.cpp write_through.cpp writer.cpp
          assignment.cpp group_filter.cpp membership.cpp reports.cpp stored_replies.cpp supervise_tasks.cpp supervisor.cpp
          forwarder.cpp lineage.cpp output_sender.cpp shape_loss_detector.cpp cursor_state.cpp
  LINKS flexi_content
  PRIVATE_LINKS flexi_json_codec flexi_expressions PkgConfig::XXHASH)
target_sources(flexi_pipeline PRIVATE range_plan.cpp range_sender.cpp)
target_sources(flexi_pipeline PRIVATE address_book.cpp)
flexi_test(ids_test SOURCES ids_test.cpp rendered_batch_test.cpp LINKS flexi_pipeline PkgConfig::XXHASH)
flexi_test(destination_client_test SOURCES destination_client_test.cpp thread_scheduler_test.cpp reports_test.cpp LINKS flexi_pipeline)
target_sources(flexi_pipeline PRIVATE server_slots.cpp cursor_committer.cpp destination_health.cpp)
target_sources(flexi_pipeline PRIVATE deferred_batches.cpp retained_meter.cpp snapshot_waits.cpp)
target_link_libraries(flexi_pipeline PRIVATE flexi_formats flexi_postgres_rows)
target_sources(flexi_pipeline PRIVATE step_run.cpp step_pool.cpp early_steps.cpp batch_locator.cpp unwritten_batches.cpp batch_recovery.cpp)
target_sources(flexi_pipeline PRIVATE lag_meter.cpp rejection_streaks.cpp)
target_sources(flexi_pipeline PRIVATE parts.cpp part_assignment.cpp part_status.cpp part_tasks.cpp supervise_parts.cpp former_group_ids.cpp)
target_sources(flexi_pipeline PRIVATE part_locator.cpp part_recovery.cpp part_reading.cpp)
target_sources(flexi_pipeline PRIVATE rendered_batch.cpp)
