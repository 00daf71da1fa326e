# SPDX-License-Identifier: Apache-2.0
find_package(SQLite3 REQUIRED)
flexi_library(flexi_sqlite_stores
  SOURCES idempotency_store.cpp log_count.cpp log_extras.cpp log_grams.cpp log_index.cpp log_removal.cpp log_search.cpp log_store.cpp log_upkeep.cpp published_store.cpp sent_mails.cpp user_store.cpp key_store.cpp account_store.cpp restored_accounts.cpp
    account_changes.cpp credential_store.cpp
  LINKS flexi_sqlite
  PRIVATE_LINKS SQLite3::SQLite3)
flexi_test(sqlite_stores_test SOURCES idempotency_store_test.cpp log_grams_test.cpp log_store_test.cpp published_store_test.cpp sent_mails_test.cpp user_store_test.cpp LINKS flexi_sqlite_stores)
