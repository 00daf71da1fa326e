# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_spool
  SOURCES drain.cpp spool.cpp spool_directory.cpp spool_options.cpp spool_store.cpp spool_table.cpp
  LINKS flexi_sqlite flexi_json_codec)
if(NOT FLEXI_FUZZ)
  # Killed by spool_crash_test.cpp.
  add_executable(spool_crash_child spool_crash_child.cpp)
  target_link_libraries(spool_crash_child PRIVATE flexi_spool)
  target_precompile_headers(spool_crash_child REUSE_FROM flexi_core)
  flexi_test(spool_test SOURCES spool_test.cpp spool_failure_test.cpp spool_crash_test.cpp LINKS flexi_spool)
  target_compile_definitions(spool_test PRIVATE FLEXI_CRASH_CHILD="$<TARGET_FILE:spool_crash_child>")
  add_dependencies(spool_test spool_crash_child)
endif()
