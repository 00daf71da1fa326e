# SPDX-License-Identifier: Apache-2.0
# For the fuzz targets, which need libFuzzer, and the build for Arm, which then needs no compiler of its own.
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++ REQUIRED)
# With GCC 16's standard library, like the other builds.
if(CMAKE_SYSROOT)
  file(GLOB libgcc ${CMAKE_SYSROOT}/gcc/lib/gcc/*/*/libgcc.a)
else()
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
endif()
cmake_path(GET libgcc PARENT_PATH gcc_folder)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${gcc_folder})
