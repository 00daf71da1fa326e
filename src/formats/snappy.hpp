// SPDX-License-Identifier: Apache-2.0
#pragma once

// Snappy's blocks, without framing.

#include <cstddef>
#include <string>
#include <string_view>

namespace flexi::formats {

std::string compress_snappy(std::string_view bytes);
/// @return false if the block is damaged or too large
bool uncompress_snappy(std::string_view block, std::size_t max_bytes, std::string& bytes);

}  // namespace flexi::formats
