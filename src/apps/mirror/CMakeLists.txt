# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_apps_mirror
  SOURCES mirror_addresses.cpp mirror_plan.cpp masked_database.cpp mirror_schema.cpp masked_tables.cpp mask_plan.cpp
          mirror_destination.cpp replaced_rows.cpp
  LINKS flexi_apps_flows flexi_verify)
target_link_libraries(flexi_apps_mirror PRIVATE flexi_table_structure)
target_link_libraries(flexi_apps_mirror PUBLIC flexi_cut_over flexi_table_engine)
