# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
# Beside the transports whose bodies are JSON: http, the embedded queue, amqp.
flexi_library(flexi_json_codec SOURCES body_text.cpp json_codec.cpp LINKS flexi_core flexi_runtime PRIVATE_LINKS simdjson::simdjson)
# Below every transport that takes calls: whom to believe about them.
flexi_library(flexi_admission SOURCES admission.cpp running_calls.cpp LINKS flexi_core flexi_runtime flexi_net)
# Below those whose calls are JSON-RPC.
flexi_library(flexi_json_rpc SOURCES json_rpc.cpp LINKS flexi_admission PRIVATE_LINKS flexi_json_codec)
# Below those that speak HTTP to begin with.
flexi_library(flexi_beast SOURCES beast.cpp)
# Below those whose connections carry many calls at once.
flexi_library(flexi_peer_client SOURCES peer_client.cpp peer_connection.cpp LINKS flexi_core flexi_runtime flexi_net)
# Below everything that brings or takes messages of others.
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
flexi_library(flexi_endpoints SOURCES content.cpp destination.cpp endpoint.cpp shape.cpp direct_path.cpp intent_log.cpp source_runner.cpp LINKS flexi_core flexi_runtime flexi_net flexi_sqlite PRIVATE_LINKS simdjson::simdjson OpenSSL::Crypto)
flexi_test(endpoints_test SOURCES content_test.cpp destination_test.cpp endpoint_test.cpp source_runner_test.cpp LINKS flexi_endpoints)
flexi_test(admission_test SOURCES admission_test.cpp LINKS flexi_admission)
flexi_test(json_codec_test SOURCES body_text_test.cpp json_codec_test.cpp LINKS flexi_json_codec)
flexi_fuzz(json_codec_fuzz SOURCES json_codec_fuzz.cpp LINKS flexi_json_codec)
flexi_fuzz(json_rpc_fuzz SOURCES json_rpc_fuzz.cpp LINKS flexi_json_rpc flexi_json_codec)

file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
foreach(folder ${folders})
  if(EXISTS ${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
