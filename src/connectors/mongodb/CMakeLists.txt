# SPDX-License-Identifier: Apache-2.0
find_package(mongoc-1.0 CONFIG REQUIRED)
find_library(CCTZ cctz REQUIRED)
flexi_library(flexi_connector_mongodb
  SOURCES address.cpp change_destination.cpp connection.cpp destination.cpp document.cpp earlier_writes.cpp event_writer.cpp from_json.cpp mongodb.cpp position.cpp
          snapshot.cpp source.cpp stream.cpp to_json.cpp wrapped_values.cpp catalog.cpp database.cpp definitions.cpp history.cpp scope.cpp
          field_migration.cpp keyless_targets.cpp long_commands.cpp mirror_cursor.cpp mirrors.cpp native_objects.cpp operations.cpp registry.cpp upserter.cpp
  LINKS flexi_table_engine flexi_endpoint PRIVATE_LINKS flexi_changes flexi_content flexi_tables mongo::bson_shared simdjson::simdjson ${CCTZ})
target_include_directories(flexi_connector_mongodb SYSTEM PRIVATE $<TARGET_PROPERTY:mongo::mongoc_shared,INTERFACE_INCLUDE_DIRECTORIES>)
flexi_fuzz(extended_json_fuzz SOURCES extended_json_fuzz.cpp LINKS flexi_connector_mongodb mongo::bson_shared)
flexi_test(mongodb_endpoint_test SOURCES mongodb_test.cpp LINKS flexi_connector_mongodb)
target_sources(flexi_connector_mongodb PRIVATE bulk_write.cpp)
target_sources(flexi_connector_mongodb PRIVATE field_merge.cpp command_pipeline.cpp statement_planner.cpp pipeline_writer.cpp preflight.cpp safe_documents.cpp)
