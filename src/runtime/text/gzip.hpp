// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::runtime {

std::string gzip(std::string_view bytes);
/// Source: RFC 1952, and RFC 1950, which HTTP calls "deflate"
/// @return overloaded where more than `max_bytes` would come out (a bomb is not unpacked further); internal where it is neither
core::Result<std::string> gunzip(std::string_view bytes, std::size_t max_bytes);

}  // namespace flexi::runtime
