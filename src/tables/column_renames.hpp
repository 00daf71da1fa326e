// SPDX-License-Identifier: Apache-2.0
#pragma once

// Follows a source's renamed and dropped columns in a mirror whose names ignore case.

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tables/schema.hpp"

namespace flexi::tables {

/// A source that keeps its columns' numbers in its checkpoint starts them again with a new one. So at a snapshot, an
/// equal number means a rename only if the former name is gone, and the mirror lacks the new one.
/// @param exists whether the mirror has this column
bool may_be_renumbered(const Column& former, const Schema& now, const std::function<bool(std::string_view)>& exists);

/// Renames the columns of `before` as the source has.
/// @param is_cleared the source table may be another one, with its own numbers
/// @param exists whether the mirror has this column
/// @return the old and new names, which take effect together
std::vector<std::pair<std::string, std::string>> plan_renames(Schema& before, const Schema& now, bool is_cleared,
                                                              const std::function<bool(std::string_view)>& exists);

/// A dropped column has the number -1, so that it is renamed aside if its name is used again.
Schema with_dropped_columns(Schema now, const Schema& before);

}  // namespace flexi::tables
