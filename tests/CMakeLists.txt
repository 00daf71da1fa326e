# SPDX-License-Identifier: Apache-2.0
# What the Python tests start: the program, and all that is built below tests/ except the C++ tests.
add_custom_target(test_programs)
add_dependencies(test_programs flexiconnect)

file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
foreach(folder ${folders})
  if(EXISTS ${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
    get_property(programs DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
    list(FILTER programs EXCLUDE REGEX "test$")
    if(programs)
      add_dependencies(test_programs ${programs})
    endif()
  endif()
endforeach()
