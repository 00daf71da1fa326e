// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes an LZ4 block of text that is mostly JSON rows. It seeks matches only at commas, where the names of fields
// begin, which is several times quicker than the library's search at every byte. Any other input is stored correctly,
// but hardly shrinks. The library decompresses it. Source: lz4_Block_format.md

#include <cstddef>
#include <string_view>

namespace flexi::runtime {

/// Also at least LZ4_compressBound().
constexpr std::size_t lz4_fields_bound(std::size_t input_bytes) { return input_bytes + input_bytes / 255 + 64; }

/// @param input less than 2 GiB
/// @param block has room for lz4_fields_bound()
/// @return the size of the block
std::size_t compress_lz4_fields(std::string_view input, char* block);

}  // namespace flexi::runtime
