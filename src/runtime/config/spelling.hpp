// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// The Levenshtein distance, in bytes.
std::size_t edit_distance(std::string_view a, std::string_view b);

/// The name that was probably meant; null: none is near.
const std::string* nearest_name(const std::string& typed, const std::set<std::string>& known);

}  // namespace flexi::runtime
