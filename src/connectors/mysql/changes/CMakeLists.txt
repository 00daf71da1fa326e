# SPDX-License-Identifier: Apache-2.0
find_package(ZLIB REQUIRED)
flexi_library(flexi_mysql_binlog
  SOURCES binlog/binary_json.cpp binlog/event.cpp binlog/gtid.cpp binlog/inflate.cpp binlog/row_reader.cpp binlog/sql_tokens.cpp
          binlog/statement.cpp binlog/table_map.cpp binlog/value_text.cpp
  LINKS flexi_formats PRIVATE_LINKS ZLIB::ZLIB)
target_link_libraries(flexi_connector_mysql PUBLIC flexi_mysql_binlog)
flexi_fuzz(binlog_fuzz SOURCES binlog_fuzz.cpp LINKS flexi_mysql_binlog)
flexi_test(binlog_test SOURCES binlog_test.cpp LINKS flexi_connector_mysql)
