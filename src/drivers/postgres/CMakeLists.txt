# SPDX-License-Identifier: Apache-2.0
find_package(PostgreSQL REQUIRED)
flexi_library(flexi_postgres
  SOURCES blocking_connection.cpp blocking_copy.cpp blocking_pipeline.cpp blocking_settings.cpp conninfo.cpp
          database.cpp errors.cpp options.cpp plain_connection.cpp pool.cpp rows.cpp schema.cpp session.cpp
          login_check.cpp cancel.cpp lock_check.cpp
  LINKS flexi_runtime)
target_include_directories(flexi_postgres SYSTEM PRIVATE ${PostgreSQL_INCLUDE_DIRS})
flexi_test(postgres_test SOURCES options_test.cpp LINKS flexi_postgres PostgreSQL::PostgreSQL)
# These need PostgreSQL and say so where there is none.
flexi_test(postgres_pgtest SOURCES database_pgtest.cpp schema_pgtest.cpp LINKS flexi_postgres PostgreSQL::PostgreSQL)
