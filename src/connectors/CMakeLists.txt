# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL REQUIRED COMPONENTS Crypto)
find_package(simdjson CONFIG REQUIRED)
flexi_library(flexi_endpoints SOURCES destination.cpp direct_path.cpp intent_log.cpp source_runner.cpp LINKS flexi_content flexi_endpoint flexi_sqlite PRIVATE_LINKS simdjson::simdjson OpenSSL::Crypto)

file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
foreach(folder ${folders})
  if(EXISTS ${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
