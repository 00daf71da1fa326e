# SPDX-License-Identifier: Apache-2.0
# The presets' compiler: clang 16 on Debian 12, clang 19 on Debian 13, and otherwise the system's clang.
find_program(CMAKE_CXX_COMPILER NAMES clang++-16 clang++-19 clang++ REQUIRED)
