# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
flexi_library(flexi_journal SOURCES former_formats.cpp key_index.cpp schema.cpp sqlite_journal.cpp write.cpp LINKS flexi_sqlite PRIVATE_LINKS PkgConfig::LZ4 PkgConfig::XXHASH)
