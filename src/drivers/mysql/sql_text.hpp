// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names and literals for a Connection, whose session always has utf8mb4 and backslash escapes.

#include <span>
#include <string>
#include <string_view>

namespace flexi::drivers::mysql {

std::string quoted_name(std::string_view name);
/// Separated by commas.
std::string quoted_names(std::span<const std::string> names);
void append_literal(std::string& sql, std::string_view text);
std::string literal(std::string_view text);

}  // namespace flexi::drivers::mysql
