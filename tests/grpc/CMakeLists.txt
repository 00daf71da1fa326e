# SPDX-License-Identifier: Apache-2.0
# Peers for tests/system/test_grpc*.py: our wire with a scripted service, and servers and clients of others.
if(FLEXI_FUZZ)
  return()
endif()
find_package(CLI11 CONFIG REQUIRED)
flexi_protobuf(flexi_interop_schemas ROOT ${CMAKE_CURRENT_SOURCE_DIR}/proto FILES grpc/testing/messages.proto grpc/testing/test.proto)

add_executable(grpc_test_server test_server.cpp scripted_service.cpp test_service.cpp)
target_link_libraries(grpc_test_server PRIVATE flexi_transport_grpc flexi_grpc_schemas flexi_interop_schemas CLI11::CLI11)
add_executable(grpc_test_client test_client.cpp interop_cases.cpp)
target_link_libraries(grpc_test_client PRIVATE flexi_transport_grpc flexi_grpc_schemas flexi_json_codec flexi_interop_schemas CLI11::CLI11)
set_target_properties(grpc_test_server grpc_test_client PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
foreach(target grpc_test_server grpc_test_client)
  flexi_compile_together(${target})
  target_precompile_headers(${target} REUSE_FROM flexi_core)
endforeach()

# grpc++ is a peer, not a part: where it isn't installed its tests say so.
# `make test` and `make bench` may install it after `make run` or `make build` has configured the folder, so its arrival reconfigures.
file(GLOB grpcpp_installed CONFIGURE_DEPENDS /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/cmake/grpc/gRPCConfig.cmake)
find_package(gRPC CONFIG QUIET)
if(gRPC_FOUND)
  set(grpcpp ${CMAKE_BINARY_DIR}/generated/flexi_grpcpp_schemas)
  file(MAKE_DIRECTORY ${grpcpp})
  set(schemas ${PROJECT_SOURCE_DIR}/schemas)
  foreach(stem logs flexiconnect/v1/flexiconnect grpc/health/v1/health grpc/reflection/v1/reflection)
    add_custom_command(
      OUTPUT ${grpcpp}/${stem}.grpc.pb.cc ${grpcpp}/${stem}.grpc.pb.h
      COMMAND protobuf::protoc --grpc_out=${grpcpp} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> -I${schemas} ${schemas}/${stem}.proto
      DEPENDS ${schemas}/${stem}.proto
      VERBATIM)
    list(APPEND grpcpp_sources ${grpcpp}/${stem}.grpc.pb.cc)
  endforeach()
  set(interop ${CMAKE_CURRENT_SOURCE_DIR}/proto)
  add_custom_command(
    OUTPUT ${grpcpp}/grpc/testing/test.grpc.pb.cc ${grpcpp}/grpc/testing/test.grpc.pb.h
    COMMAND protobuf::protoc --grpc_out=${grpcpp} --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> -I${interop} ${interop}/grpc/testing/test.proto
    DEPENDS ${interop}/grpc/testing/test.proto
    VERBATIM)
  list(APPEND grpcpp_sources ${grpcpp}/grpc/testing/test.grpc.pb.cc)
  add_library(flexi_grpcpp_schemas STATIC ${grpcpp_sources})
  target_compile_options(flexi_grpcpp_schemas PRIVATE -w)
  target_include_directories(flexi_grpcpp_schemas SYSTEM PUBLIC ${grpcpp})
  target_link_libraries(flexi_grpcpp_schemas PUBLIC flexi_grpc_schemas flexi_interop_schemas gRPC::grpc++)
  target_precompile_headers(flexi_grpcpp_schemas PRIVATE <grpcpp/grpcpp.h> <grpcpp/generic/async_generic_service.h> <google/protobuf/generated_message_reflection.h>)
  flexi_compile_together(flexi_grpcpp_schemas)
  add_executable(grpcpp_peer grpcpp_peer.cpp)
  target_link_libraries(grpcpp_peer PRIVATE flexi_grpcpp_schemas)
  target_precompile_headers(grpcpp_peer REUSE_FROM flexi_grpcpp_schemas)
  set_target_properties(grpcpp_peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()
