// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

namespace flexi::runtime {

/// The name that was probably meant; null: none is near.
const std::string* nearest_name(const std::string& typed, const std::set<std::string>& known);

}  // namespace flexi::runtime
