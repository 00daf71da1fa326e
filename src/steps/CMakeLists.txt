# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_steps
  SOURCES call.cpp chain.cpp header.cpp key.cpp lookup.cpp parse.cpp remove.cpp select.cpp set.cpp split.cpp step_parser.cpp text.cpp verbs.cpp where.cpp
          kept_types.cpp call_history.cpp service_calls.cpp table_step.cpp cell_masks.cpp
  LINKS flexi_expressions flexi_tables flexi_postgres_rows
  PRIVATE_LINKS flexi_content flexi_endpoint flexi_formats flexi_table_engine)
flexi_test(steps_test SOURCES steps_test.cpp LINKS flexi_steps flexi_formats)
flexi_fuzz(steps_fuzz SOURCES steps_fuzz.cpp LINKS flexi_steps)
