// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// How a line that is no TOML was probably meant: `write listen = "127.0.0.1:80"` for one without quotes, or with those
/// of a word processor.
/// @param line     from 1
/// @param secrets  keys whose values are not repeated
/// @return empty where nothing can be said
std::string toml_advice(std::string_view toml, std::size_t line, const std::set<std::string>& secrets);

}  // namespace flexi::runtime
