// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::formats::avro {

inline constexpr std::size_t kMaxBlockBytes = 64 << 20;

enum class Codec { null, deflate, snappy, zstandard };

/// @param name as in a file's header
/// @return invalid_argument
core::Result<Codec> codec_named(std::string_view name);
core::Result<std::string> compress_block(std::string_view block, Codec codec);
/// Replaces `block`.
/// @return false: it is damaged, or has more than kMaxBlockBytes
bool decompress_block(std::string_view stored, Codec codec, std::string& block);

}  // namespace flexi::formats::avro
