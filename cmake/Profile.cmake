# SPDX-License-Identifier: Apache-2.0
# The release is compiled with the counts that `make profile` took under load. Code that runs often is inlined, and code that hardly
# ever runs is kept small and apart. A function whose branches have changed since is compiled as if nothing were known.
set(FLEXI_PROFILE use CACHE STRING "use cmake/release-profile.tar.xz, make: count for a new one, none")
set_property(CACHE FLEXI_PROFILE PROPERTY STRINGS use make none)
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR FLEXI_SANITIZE OR FLEXI_QUICK OR FLEXI_PROFILE STREQUAL "none")
  return()
endif()

# GCC identifies a file-local function by the path of its source, so that path must be the same in every checkout.
set(CMAKE_UNITY_BUILD_RELOCATABLE ON)
list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_LIST_DIR}/with-relative-paths ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})

# After inlining, GCC warns falsely of Asio's allocator for coroutines, and of the branch for long texts in ByteBuffer::append().
target_compile_options(flexi_flags INTERFACE -Wno-mismatched-new-delete -Wno-array-bounds -Wno-stringop-overread)

if(FLEXI_PROFILE STREQUAL "make")
  target_compile_options(flexi_flags INTERFACE -g0 -fprofile-generate -fprofile-update=atomic -ftest-coverage)
  target_link_options(flexi_flags INTERFACE -fprofile-generate)
  return()
endif()

# The counts of each unit are unpacked beside its object file, where GCC looks for them.
set(archive ${CMAKE_CURRENT_LIST_DIR}/release-profile.tar.xz)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${archive})
file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${CMAKE_BINARY_DIR})
file(SHA256 ${archive} archive_hash)
target_compile_definitions(flexi_flags INTERFACE FLEXI_PROFILE_HASH=${archive_hash})  # so that a new profile recompiles everything
target_compile_options(flexi_flags INTERFACE -fprofile-use -fprofile-correction -Wno-coverage-mismatch -Wno-missing-profile)

# The kernel maps code in large blocks, so start-up functions that are spread over the program would make most of it resident.
target_compile_options(flexi_flags INTERFACE -ffunction-sections)
target_link_options(flexi_flags INTERFACE
  "LINKER:--symbol-ordering-file=${CMAKE_BINARY_DIR}/startup.order,--no-warn-symbol-ordering,-z,keep-text-section-prefix")
