# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
flexi_library(flexi_journal
  SOURCES encoding.cpp former_formats.cpp key_index.cpp read.cpp schema.cpp sqlite_journal.cpp write.cpp
          journal_move.cpp journal_options.cpp postgres_journal.cpp postgres_pool.cpp postgres_queries.cpp postgres_schema.cpp postgres_sql.cpp postgres_write.cpp
          postgres_generation.cpp postgres_session.cpp
  LINKS flexi_sqlite flexi_postgres
  PRIVATE_LINKS flexi_lz4_fields PkgConfig::LZ4 PkgConfig::XXHASH)
