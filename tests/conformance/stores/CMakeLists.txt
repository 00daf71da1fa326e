# SPDX-License-Identifier: Apache-2.0
# What every store must do, whatever it stands on. A new store adds its line to all_stores.cpp.
find_package(PostgreSQL REQUIRED)
find_package(mongoc-1.0 CONFIG REQUIRED)
flexi_libraries_of(stores stores)
flexi_test(stores_conformance_test
  SOURCES all_stores.cpp embedded_conformance.cpp idempotency_store_conformance.cpp log_store_conformance.cpp mailbox_conformance.cpp sent_mails_conformance.cpp
          user_store_conformance.cpp mongo_under_test.cpp postgres_under_test.cpp
  LINKS flexi_mailbox ${stores} mongo::mongoc_shared PostgreSQL::PostgreSQL
  TIMEOUT 600)  # the first may wait for a server that is still being built
flexi_test(journal_conformance SOURCES journal_conformance.cpp shared_journal_conformance.cpp LINKS flexi_journal PostgreSQL::PostgreSQL)
