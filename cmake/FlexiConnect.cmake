# SPDX-License-Identifier: Apache-2.0
# Compiler settings, and the three functions that every folder's CMakeLists.txt is made of.

# clang compiles only the fuzz targets and the build for Arm (cmake/Clang.cmake).
set(oldest_GNU 16)
set(oldest_Clang 22)
if(NOT CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "FlexiConnect needs GCC 16, but ${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Set CXX to GCC 16's g++, and remove ${CMAKE_BINARY_DIR}. See docs/getting-started/install.md.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
option(FLEXI_QUICK "Compile in a fraction of the time a program that is several times slower, for a first start and for tests" OFF)
if(FLEXI_QUICK)
  # Line tables would add a tenth to the time. The linter has the warnings, and the sanitizers' builds the library's assertions.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O0 -D_GLIBCXX_NO_ASSERTIONS -fno-pie")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    string(APPEND CMAKE_CXX_FLAGS_RELWITHDEBINFO " -ffold-simple-inlines --param=ggc-min-heapsize=1048576")
  endif()
  string(APPEND CMAKE_EXE_LINKER_FLAGS " -no-pie")  # the tests start thousands of processes, and each would relocate the whole program
else()
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
endif()
set(CMAKE_LINK_DEPENDS_NO_SHARED ON)
set(FLEXI_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")
if(FLEXI_SANITIZE)
  set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1")  # instrumented code without optimisation is too slow for the system tests and for fuzzing
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # A precompiled header changes with every configure unless its time stamp is left out.
  set(compiler_environment CCACHE_SLOPPINESS=pch_defines,time_macros)
  # For the first build: a cache miss runs no separate preprocessor, and the compiler's heap uses huge pages and larger caches.
  list(APPEND compiler_environment CCACHE_DEPEND=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4000:glibc.malloc.top_pad=67108864:glibc.malloc.mmap_threshold=33554432)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # for a compiler that it cannot tell by name, a header's new time stamp is a miss
    list(APPEND compiler_environment CCACHE_COMPILERTYPE=gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${compiler_environment} ${CCACHE})
  if(FLEXI_QUICK)  # for tools/with-build-cache
    execute_process(COMMAND sh -c [[folder=$("$0" --get-config cache_dir) && mkdir -p "$folder" && echo "$1" >"$folder/flexiconnect-checkout"]] ${CCACHE} ${CMAKE_SOURCE_DIR} ERROR_QUIET)
  endif()
endif()
# GNU ld is several times slower, and cannot order the start-up functions. The compiler looks for lld only by its plain name.
find_program(LLD NAMES ld.lld HINTS /usr/lib/llvm-22/bin REQUIRED)
cmake_path(GET LLD PARENT_PATH linker_folder)
add_link_options(-B${linker_folder} -fuse-ld=lld)

find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS url json)
find_package(fmt CONFIG REQUIRED)
find_package(PkgConfig REQUIRED)

add_library(flexi_flags INTERFACE)
target_include_directories(flexi_flags INTERFACE ${CMAKE_SOURCE_DIR}/src)
target_compile_definitions(flexi_flags INTERFACE BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
# Asio takes coroutine frames from aligned_alloc, which costs jemalloc seven times operator new, twenty times a request; no frame of
# ours wants more than operator new's alignment.
target_compile_definitions(flexi_flags INTERFACE BOOST_ASIO_DISABLE_STD_ALIGNED_ALLOC BOOST_ASIO_DISABLE_BOOST_ALIGN)
if(NOT FLEXI_QUICK)
  target_compile_options(flexi_flags INTERFACE -Wall -Wextra -Wpedantic -Wno-missing-field-initializers)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # In a unity build, GCC takes each source for a header, and warns of its unnamed namespace.
  # It also warns when the type of a C function with attributes is a template's argument (runtime/late_library.hpp).
  target_compile_options(flexi_flags INTERFACE -Wno-subobject-linkage -Wno-ignored-attributes)
else()
  target_compile_options(flexi_flags INTERFACE "SHELL:-Xclang -fno-pch-timestamp" -Wno-c2y-extensions)  # Boost uses __COUNTER__
endif()
# Ids and stored digests must not depend on the processor. By default, Arm has an unsigned char, and rounds a * b + c only once.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(flexi_flags INTERFACE -fsigned-char -ffp-contract=off)
endif()
if(FLEXI_SANITIZE)
  target_compile_options(flexi_flags INTERFACE -fsanitize=${FLEXI_SANITIZE} -fno-omit-frame-pointer)
  target_compile_definitions(flexi_flags INTERFACE _GLIBCXX_ASSERTIONS)
  target_link_options(flexi_flags INTERFACE -fsanitize=${FLEXI_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # a shared runtime must be loaded first, but some tests preload a library
    target_link_options(flexi_flags INTERFACE -static-libasan -static-libubsan -static-libtsan)
  endif()
  if(FLEXI_SANITIZE MATCHES "undefined")
    target_compile_options(flexi_flags INTERFACE -fno-sanitize-recover=undefined)
  endif()
  if(FLEXI_SANITIZE MATCHES "thread")
    target_compile_definitions(flexi_flags INTERFACE BOOST_ASIO_DISABLE_FENCED_BLOCK)
  endif()
endif()
if(FLEXI_FUZZ)
  target_compile_options(flexi_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

include(Profile)
target_link_libraries(flexi_flags INTERFACE Boost::headers fmt::fmt Threads::Threads)

# What a program of ours allocates with. Coroutine frames are larger than what glibc's cache per thread keeps: jemalloc takes a tenth to
# a quarter off the CPU time of a call. Sanitizers bring their own.
add_library(flexi_allocator INTERFACE)
if(NOT FLEXI_SANITIZE)
  pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(flexi_allocator INTERFACE PkgConfig::JEMALLOC)
endif()

set(FLEXI_SEPARATE "" CACHE STRING "Folders or files whose sources are compiled one by one, e.g. src/engine;src/apps/sync/sync_job.cpp")
foreach(path ${FLEXI_SEPARATE})
  if(NOT EXISTS ${CMAKE_SOURCE_DIR}/${path})
    message(FATAL_ERROR "FLEXI_SEPARATE: ${CMAKE_SOURCE_DIR} has no ${path}. Separate several paths with semicolons.")
  endif()
endforeach()

function(flexi_is_separate variable source)
  foreach(path ${FLEXI_SEPARATE})
    cmake_path(SET prefix NORMALIZE ${CMAKE_SOURCE_DIR}/${path})
    cmake_path(IS_PREFIX prefix ${source} NORMALIZE is_below)
    if(is_below)
      set(${variable} ON PARENT_SCOPE)
      return()
    endif()
  endforeach()
  set(${variable} OFF PARENT_SCOPE)
endfunction()

# Compiles up to 40 sources of a target as one unit, so that shared templates, above all Asio's, are compiled once. The quick build has
# larger units (SharedUnits.cmake), so names in unnamed namespaces must be unique within their namespace.
# The profile is kept by unit: a source that moves to another unit needs a new `make profile`.
function(flexi_compile_together target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 40)
  get_target_property(sources ${target} SOURCES)
  foreach(source ${sources})
    flexi_is_separate(is_separate ${CMAKE_CURRENT_SOURCE_DIR}/${source})
    set_property(SOURCE ${source} PROPERTY SKIP_UNITY_BUILD_INCLUSION ${is_separate})
  endforeach()
endfunction()

# flexi_library(<name> SOURCES … LINKS <our libraries> PRIVATE_LINKS <third party>)
# One folder, one library. What it links privately can't be included by those who link it.
function(flexi_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS;PRIVATE_LINKS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC flexi_flags ${ARG_LINKS} PRIVATE ${ARG_PRIVATE_LINKS})
  flexi_compile_together(${name})
  set_property(GLOBAL APPEND PROPERTY FLEXI_LIBRARIES ${name})
  if(NOT name STREQUAL "flexi_core")
    target_precompile_headers(${name} REUSE_FROM flexi_core)
  endif()
endfunction()

# flexi_libraries_of(<variable> <layer>…): those of every folder in src/<layer>, so that a new one is named nowhere.
function(flexi_libraries_of variable)
  foreach(layer ${ARGN})
    get_property(folders DIRECTORY ${CMAKE_SOURCE_DIR}/src/${layer} PROPERTY SUBDIRECTORIES)
    foreach(folder ${folders})
      get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
      list(FILTER targets INCLUDE REGEX "^flexi_")
      list(APPEND libraries ${targets})
    endforeach()
  endforeach()
  set(${variable} ${libraries} PARENT_SCOPE)
endfunction()

# flexi_test(<name> SOURCES … LINKS …): one gtest binary, run by ctest case by case in parallel.
function(flexi_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;LINKS" ${ARGN})
  if(FLEXI_FUZZ)
    return()
  endif()
  find_package(GTest REQUIRED)
  include(GoogleTest)
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LINKS} GTest::gtest_main GTest::gmock)
  flexi_compile_together(${name})
  target_compile_options(${name} PRIVATE -O0)  # of the test alone, not of what it tests: that takes a third of the time
  target_compile_options(${name} PRIVATE -Wno-dangling-else)  # GoogleTest's macros end in an else
  if(NOT name STREQUAL "core_test")
    target_precompile_headers(${name} REUSE_FROM core_test)
  endif()
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})  # tests/support
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 120)
  endif()
  set(properties TIMEOUT ${ARG_TIMEOUT})
  if(name MATCHES "_mongotest$")
    list(APPEND properties RESOURCE_LOCK mongodb)  # FerretDB writes one statement after the other: many at once wait past their time
  endif()
  gtest_discover_tests(${name} DISCOVERY_TIMEOUT 60 PROPERTIES ${properties})
endfunction()

# flexi_bench(<name> SOURCES … LINKS …): a program that measures, in the build folder; only a release is worth measuring.
# The target `benchmarks` builds them all; CI does so, to keep them compiling.
add_custom_target(benchmarks)
function(flexi_bench name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  if(FLEXI_SANITIZE)
    return()
  endif()
  add_executable(${name} EXCLUDE_FROM_ALL ${ARG_SOURCES})
  add_dependencies(benchmarks ${name})
  # grpc++ adds -pthread, which the precompiled header was made without.
  if(ARG_LINKS MATCHES "flexi_" AND NOT ARG_LINKS MATCHES "flexi_flags|grpcpp")
    target_precompile_headers(${name} REUSE_FROM flexi_core)
  endif()
  target_link_libraries(${name} PRIVATE ${ARG_LINKS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()

# flexi_fuzz(<name> SOURCES … LINKS …): one libFuzzer target, with its first inputs in corpus/<name>/ beside it. Where nothing
# is fuzzed, a test runs those through it.
function(flexi_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS" ${ARGN})
  if(FLEXI_FUZZ)
    add_executable(${name} ${ARG_SOURCES})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set_property(GLOBAL APPEND PROPERTY FLEXI_FUZZ_TARGETS ${name})
  else()
    if(NOT TARGET run_corpus)
      add_library(run_corpus OBJECT ${CMAKE_SOURCE_DIR}/tests/support/run_corpus.cpp)
      target_link_libraries(run_corpus PRIVATE flexi_flags)
    endif()
    add_executable(${name} ${ARG_SOURCES} $<TARGET_OBJECTS:run_corpus>)
    add_test(NAME ${name}.corpus COMMAND ${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    set_tests_properties(${name}.corpus PROPERTIES TIMEOUT 120)
  endif()
  target_precompile_headers(${name} REUSE_FROM flexi_core)
  target_link_libraries(${name} PRIVATE ${ARG_LINKS})
endfunction()
