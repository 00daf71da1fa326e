// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace flexi::apps::cli {

std::size_t count_characters(const std::string& text);
std::string first_characters(const std::string& text, std::size_t count);

/// Aligns the cells in columns, with control characters made harmless.
/// @param width lines are cut to it; 0: they are not
std::string format_table(const std::vector<std::vector<std::string>>& rows, std::size_t width = 0);

/// Asks on a terminal. Without one, the answer is `otherwise`.
bool ask_yes_or_no(const std::string& question, bool otherwise);

}  // namespace flexi::apps::cli
