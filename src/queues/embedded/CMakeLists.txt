# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_queue
  SOURCES consumer.cpp digest.cpp embedded_queue.cpp parking.cpp publisher.cpp queue_administration.cpp queue_options.cpp queue_table.cpp waiters.cpp
          worker.cpp write_batcher.cpp
  LINKS flexi_sqlite flexi_json_codec)
flexi_test(queue_test SOURCES publish_test.cpp consume_test.cpp per_action_test.cpp receipt_test.cpp LINKS flexi_queue)
if(NOT FLEXI_FUZZ)
  # Killed by crash_test.
  add_executable(queue_crash_child crash_child.cpp)
  target_link_libraries(queue_crash_child PRIVATE flexi_queue)
  target_precompile_headers(queue_crash_child REUSE_FROM flexi_core)
  flexi_test(queue_crash_test SOURCES crash_test.cpp LINKS flexi_queue)
  target_compile_definitions(queue_crash_test PRIVATE FLEXI_CRASH_CHILD="$<TARGET_FILE:queue_crash_child>")
  add_dependencies(queue_crash_test queue_crash_child)
endif()
flexi_bench(queue_bench SOURCES queue_bench.cpp LINKS flexi_queue)
flexi_library(flexi_delayed_requests SOURCES delayed_requests.cpp LINKS flexi_sqlite)
