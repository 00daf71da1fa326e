# SPDX-License-Identifier: Apache-2.0
find_package(simdjson CONFIG REQUIRED)
# Below those whose calls are JSON-RPC.
flexi_library(flexi_json_rpc SOURCES json_rpc.cpp running_calls.cpp LINKS flexi_admission PRIVATE_LINKS flexi_json_codec)
# Below those whose connections carry many calls at once.
flexi_library(flexi_peer_client SOURCES peer_client.cpp peer_connection.cpp LINKS flexi_core flexi_runtime flexi_net)
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
flexi_fuzz(json_rpc_fuzz SOURCES json_rpc_fuzz.cpp LINKS flexi_json_rpc flexi_json_codec)

file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
foreach(folder ${folders})
  if(EXISTS ${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
