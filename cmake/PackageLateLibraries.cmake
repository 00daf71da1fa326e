# SPDX-License-Identifier: Apache-2.0
# Read by cpack when it packs: what the program loads late (runtime/late_library.hpp) is a dependency that dpkg-shlibdeps does not see. What it can do
# without is recommended.
execute_process(COMMAND readelf -p .note.dlopen ${CPACK_FLEXICONNECT} OUTPUT_VARIABLE notes COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE "[][]" "" notes "${notes}")  # no list may hold them
string(REGEX MATCHALL "lib[^\"]*[.]so[^\n]*" libraries "${notes}")
list(REMOVE_DUPLICATES libraries)
foreach(note ${libraries})
  string(REGEX REPLACE "\".*" "" library "${note}")
  execute_process(COMMAND dpkg-query -S "*-linux-gnu/${library}" OUTPUT_VARIABLE found COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX REPLACE ":.*" "" package "${found}")
  if(note MATCHES "\"priority\":\"recommended\"")
    string(APPEND CPACK_DEBIAN_PACKAGE_RECOMMENDS ", ${package}")
  else()
    string(APPEND CPACK_DEBIAN_PACKAGE_DEPENDS ", ${package}")
  endif()
endforeach()
