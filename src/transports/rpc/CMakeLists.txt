# SPDX-License-Identifier: Apache-2.0
set(FOUND_LIBATOMIC ON)  # GCC has it, but rejects the package's own check, which declares a built-in function again
find_package(CapnProto CONFIG REQUIRED)
# Debian's package says they are in another folder than they are.
find_program(CAPNP_COMPILER capnp REQUIRED)
find_program(CAPNP_CXX_GENERATOR capnpc-c++ REQUIRED)

# The schema's classes, generated into the build folder.
set(schema ${CMAKE_SOURCE_DIR}/schemas/flexiconnect.capnp)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
# From version 1.0 on, calls can be cancelled only with an annotation that earlier compilers reject, so it is added to a copy.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${schema})
file(READ ${schema} schema_text)
if(CapnProto_VERSION VERSION_GREATER_EQUAL 1.0)
  string(APPEND schema_text "$Cxx.allowCancellation;\n")
endif()
set(schema ${generated}/flexiconnect.capnp)
file(CONFIGURE OUTPUT ${schema} CONTENT "@schema_text@" @ONLY)
add_custom_command(
  OUTPUT ${generated}/flexiconnect.capnp.c++ ${generated}/flexiconnect.capnp.h
  COMMAND ${CAPNP_COMPILER} compile -o ${CAPNP_CXX_GENERATOR}:${generated}
          --src-prefix=${generated} -I ${CAPNP_INCLUDE_DIRECTORY} ${schema}
  DEPENDS ${schema})
add_library(flexi_rpc_schema STATIC ${generated}/flexiconnect.capnp.c++)
target_include_directories(flexi_rpc_schema SYSTEM PUBLIC ${generated} capnp_shim)
target_link_libraries(flexi_rpc_schema PUBLIC CapnProto::capnp-rpc PRIVATE flexi_flags)
set_source_files_properties(${generated}/flexiconnect.capnp.c++ PROPERTIES LANGUAGE CXX COMPILE_OPTIONS -w)

flexi_library(flexi_transport_rpc
  SOURCES client.cpp client_connection.cpp codec_answer.cpp codec_request.cpp event_queue.cpp frames.cpp guard.cpp kj_loop.cpp
          incoming.cpp objects.cpp opening.cpp options.cpp registry.cpp rpc_connection.cpp server.cpp server_shard.cpp server_connection.cpp socket.cpp two_party_network.cpp
          go/client_connection.cpp go/first_bytes.cpp go/gob_codec.cpp go/gob_reader.cpp go/gob_types.cpp go/gob_writer.cpp go/json_codec.cpp go/plan.cpp
          go/server_connection.cpp go/stream.cpp
  LINKS flexi_core flexi_runtime flexi_net flexi_admission flexi_peer_client
  PRIVATE_LINKS flexi_rpc_schema flexi_json_codec)
flexi_test(rpc_test
  SOURCES go/client_test.cpp go/gob_test.cpp go/server_test.cpp rpc_unit_test.cpp rpc_raw_test.cpp rpc_native_test.cpp rpc_test.cpp
  LINKS flexi_transport_rpc flexi_json_codec flexi_rpc_schema)
flexi_fuzz(rpc_server_fuzz SOURCES rpc_server_fuzz.cpp LINKS flexi_transport_rpc flexi_rpc_schema)
flexi_fuzz(gob_fuzz SOURCES go/gob_fuzz.cpp LINKS flexi_transport_rpc flexi_rpc_schema)
flexi_fuzz(rpc_client_fuzz SOURCES rpc_client_fuzz.cpp LINKS flexi_transport_rpc flexi_rpc_schema)
flexi_bench(rpc_bench SOURCES rpc_bench.cpp LINKS flexi_transport_rpc flexi_allocator)
if(NOT FLEXI_FUZZ)
  # docs/reference/rpc.md shows it, rpc_test runs it.
  add_executable(rpc_example_client ${CMAKE_SOURCE_DIR}/examples/rpc-client/client.cpp)
  target_link_libraries(rpc_example_client PRIVATE flexi_flags flexi_rpc_schema)
  target_compile_definitions(rpc_test PRIVATE FLEXI_RPC_EXAMPLE="$<TARGET_FILE:rpc_example_client>")
  add_dependencies(rpc_test rpc_example_client)
endif()
