# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
project(flexiconnect VERSION 0.6.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Requirements)
include(FlexiConnect)
include(RuntimeLibraries)

option(FLEXI_TESTS "Take in tests/ and bench/, which an image is built without" ON)
option(FLEXI_FUZZ "Build the fuzz targets (wants clang and FLEXI_SANITIZE)" OFF)

enable_testing()
add_subdirectory(schemas)
add_subdirectory(src)
if(FLEXI_TESTS)
  add_subdirectory(tests)
else()  # for an image
  install(TARGETS flexiconnect RUNTIME COMPONENT program)
  install(FILES ${FLEXI_RUNTIME_LIBRARIES} DESTINATION lib/flexiconnect COMPONENT program)
endif()
if(FLEXI_TESTS AND NOT FLEXI_SANITIZE)
  add_subdirectory(bench)
  include(Install)
  include(Package)
endif()

if(FLEXI_FUZZ)
  get_property(fuzz_targets GLOBAL PROPERTY FLEXI_FUZZ_TARGETS)
  add_custom_target(fuzz_targets DEPENDS ${fuzz_targets})
  list(TRANSFORM fuzz_targets REPLACE "(.+)" "$<TARGET_FILE:\\1>")
  list(JOIN fuzz_targets "\n" lines)
  file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/fuzz_targets.txt CONTENT "${lines}\n")
endif()
