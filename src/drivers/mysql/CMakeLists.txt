# SPDX-License-Identifier: Apache-2.0
find_path(MARIADB_INCLUDE_DIR mariadb/mysql.h REQUIRED)
flexi_library(flexi_mysql
  SOURCES connection.cpp sql_text.cpp side_session.cpp
  LINKS flexi_runtime)
target_include_directories(flexi_mysql SYSTEM PRIVATE ${MARIADB_INCLUDE_DIR}/mariadb)
