# SPDX-License-Identifier: Apache-2.0
find_package(mongoc-1.0 CONFIG REQUIRED)
find_library(CCTZ cctz REQUIRED)
flexi_library(flexi_connector_mongodb
  SOURCES address.cpp write/change_destination.cpp connection.cpp write/destination.cpp document.cpp
          write/earlier_writes.cpp read/event_writer.cpp json/from_json.cpp mongodb.cpp read/position.cpp
          read/snapshot.cpp read/source.cpp read/stream.cpp json/to_json.cpp json/wrapped_values.cpp catalog.cpp
          database.cpp read/definitions.cpp read/history.cpp read/scope.cpp migrations/field_migration.cpp
          write/keyless_targets.cpp migrations/long_commands.cpp write/mirror_cursor.cpp migrations/mirrors.cpp
          migrations/native_objects.cpp write/operations.cpp migrations/registry.cpp write/upserter.cpp
          write/bulk_write.cpp write/field_merge.cpp write/command_pipeline.cpp write/statement_planner.cpp
          write/pipeline_writer.cpp write/preflight.cpp write/safe_documents.cpp side_session.cpp
  LINKS flexi_table_engine flexi_endpoint PRIVATE_LINKS flexi_changes flexi_content flexi_tables mongo::bson_shared simdjson::simdjson ${CCTZ})
target_include_directories(flexi_connector_mongodb SYSTEM PRIVATE $<TARGET_PROPERTY:mongo::mongoc_shared,INTERFACE_INCLUDE_DIRECTORIES>)
flexi_fuzz(extended_json_fuzz SOURCES extended_json_fuzz.cpp LINKS flexi_connector_mongodb mongo::bson_shared)
flexi_test(mongodb_endpoint_test SOURCES mongodb_test.cpp LINKS flexi_connector_mongodb)
