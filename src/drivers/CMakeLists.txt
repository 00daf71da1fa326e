# SPDX-License-Identifier: Apache-2.0
# Below those that speak HTTP to begin with.
flexi_library(flexi_beast SOURCES beast.cpp)

file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
foreach(folder ${folders})
  if(EXISTS ${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
