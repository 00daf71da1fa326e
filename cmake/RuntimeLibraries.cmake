# SPDX-License-Identifier: Apache-2.0
# GCC's runtime libraries are newer than Debian's, so the program brings its own, in lib/flexiconnect. They are not linked statically,
# because Debian's C++ libraries and DuckDB would then use a second copy, and exceptions pass between them and the program.
set(FLEXI_RUNTIME_LIBRARIES "")
if(CMAKE_CROSSCOMPILING)  # it uses those of its sysroot
  return()
endif()

# The program finds them beside its build folder as it does when installed, like DuckDB's library. To change its search path
# at installation, CMake would pad it with an empty entry, which means the working directory.
cmake_path(SET folder NORMALIZE ${CMAKE_BINARY_DIR}/../lib/flexiconnect)
set(CMAKE_BUILD_RPATH ${folder})  # for the tests
set(CMAKE_INSTALL_RPATH $ORIGIN/../lib/flexiconnect)
file(MAKE_DIRECTORY ${folder})
separate_arguments(compiler_flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
foreach(name libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${compiler_flags} -print-file-name=${name}
                  OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${CMAKE_BINARY_DIR}/${name} ${library} COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${CMAKE_BINARY_DIR}/${name} ${folder}/${name})  # a running program keeps the former file
  list(APPEND FLEXI_RUNTIME_LIBRARIES ${folder}/${name})
endforeach()
