# SPDX-License-Identifier: Apache-2.0
# The quick build compiles several libraries as one unit, because most of a unit's time goes into templates that all
# of them use. The libraries remain as targets, so nothing else needs to know.

set(FLEXI_UNIT_SOURCES 140)  # a larger library is a unit of its own

# Such a unit needs up to 3.5 GiB, so a machine with many cores may not have the memory to use them all.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR jobs "${memory_mib} / 3584")
if(jobs LESS 1)
  set(jobs 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS shared_units=${jobs})

function(flexi_add_unit name)
  add_library(${name} STATIC)
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 JOB_POOL_COMPILE shared_units)
  target_precompile_headers(${name} REUSE_FROM flexi_core)
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/src)
endfunction()

# Generated sources stay in their library, and so do those of FLEXI_SEPARATE.
function(flexi_move_to_unit library unit)
  get_target_property(folder ${library} SOURCE_DIR)
  get_target_property(sources ${library} SOURCES)
  set(kept ${folder}/CMakeLists.txt)  # a target needs a source
  foreach(source ${sources})
    flexi_is_separate(is_separate ${folder}/${source})
    if(is_separate OR NOT EXISTS ${folder}/${source})
      list(APPEND kept ${source})
    else()
      target_sources(${unit} PRIVATE ${folder}/${source})
    endif()
  endforeach()
  set_target_properties(${library} PROPERTIES SOURCES "${kept}" LINKER_LANGUAGE CXX)
  target_compile_definitions(${unit} PRIVATE $<TARGET_PROPERTY:${library},COMPILE_DEFINITIONS>)
  target_include_directories(${unit} SYSTEM PRIVATE
    $<FILTER:$<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>,EXCLUDE,/src$>)
  target_link_libraries(${unit} PRIVATE ${library})
  target_link_libraries(${library} PRIVATE ${unit})
endfunction()

# flexi_share_units(<layer>…): divides the libraries of these folders of src into as few units as possible.
function(flexi_share_units)
  get_property(libraries GLOBAL PROPERTY FLEXI_LIBRARIES)
  list(JOIN ARGN "|" layers)
  set(room 0)
  foreach(library ${libraries})
    get_target_property(folder ${library} SOURCE_DIR)
    cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${CMAKE_SOURCE_DIR}/src)
    if(NOT folder MATCHES "^(${layers})(/|$)")
      continue()
    endif()
    get_target_property(sources ${library} SOURCES)
    list(LENGTH sources count)
    if(count GREATER room)
      string(REPLACE flexi_ unit_ unit ${library})
      flexi_add_unit(${unit})
      set(room ${FLEXI_UNIT_SOURCES})
    endif()
    math(EXPR room "${room} - ${count}")
    flexi_move_to_unit(${library} ${unit})
  endforeach()
endfunction()
