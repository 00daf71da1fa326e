// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parts of a valid JSON response, as they were sent. Print users' data from these, because Boost.JSON would write 19.90
// as 1.99E1, and round long numbers.

#include <string>
#include <string_view>
#include <vector>

namespace flexi::apps::cli {

/// Empty if there is no such member.
std::string raw_member(std::string_view object, std::string_view name);
std::vector<std::string> raw_elements(std::string_view array);
std::string without_whitespace(std::string_view json);

}  // namespace flexi::apps::cli
