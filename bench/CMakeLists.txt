# SPDX-License-Identifier: Apache-2.0
find_package(SQLite3 REQUIRED)
flexi_bench(sqlite_commit_bench SOURCES sqlite_commit_bench.cpp LINKS SQLite3::SQLite3)

# The whole path over each of our transports, and over grpc++ on both sides of the same.
flexi_bench(path SOURCES path.cpp LINKS flexi_transport_http flexi_transport_grpc flexi_grpc_schemas flexi_transport_rpc flexi_queue_rabbitmq flexi_broker flexi_logger flexi_sqlite_stores flexi_allocator)
find_package(gRPC CONFIG QUIET)
if(TARGET flexi_grpcpp_schemas)
  flexi_bench(grpcpp_path SOURCES grpcpp_path.cpp LINKS flexi_grpcpp_schemas flexi_sqlite_stores)
endif()

# What servers of Go's net/rpc are called by.
flexi_bench(go_calls SOURCES go_calls.cpp LINKS flexi_core)

find_package(PkgConfig REQUIRED)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
flexi_bench(bcrypt_bench SOURCES bcrypt_bench.cpp LINKS PkgConfig::CRYPT)

flexi_bench(postgres_lookups SOURCES postgres_lookups.cpp LINKS flexi_postgres_stores flexi_allocator)

# Mails by SMTP, and CSS inlining.
flexi_bench(mail_bench SOURCES mail_bench.cpp LINKS flexi_mail flexi_smtp flexi_allocator)
flexi_bench(smtp_load SOURCES smtp_load.cpp LINKS flexi_core)

find_package(mongoc-1.0 CONFIG REQUIRED)
flexi_bench(mongo_insert_bench SOURCES mongo_insert_bench.cpp LINKS flexi_flags mongo::mongoc_shared)
