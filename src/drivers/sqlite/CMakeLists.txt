find_package(SQLite3 REQUIRED)
flexi_library(flexi_sqlite SOURCES checkpointer.cpp connection.cpp database.cpp ledger_book.cpp queries.cpp free_pages.cpp space_guard.cpp wal_merge.cpp
  LINKS flexi_runtime PRIVATE_LINKS SQLite3::SQLite3)
flexi_test(sqlite_test SOURCES database_test.cpp ledger_book_test.cpp disk_space_test.cpp LINKS flexi_sqlite)
