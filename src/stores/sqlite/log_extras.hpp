// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/request.hpp"

namespace flexi::stores::sqlite {

// An entry's extra texts stand together in one column, as JSON: {"severity":"error"}. So another one needs no
// migration.

/// @return empty: there are none
std::string write_extras(const core::LogEntry& entry);
/// @param column what write_extras() gave, also of a version with other texts; what is not known here is left out
void read_extras(std::string_view column, core::LogEntry& entry);
/// A text as it stands in the column, and nowhere else in it: "severity":"error"
std::string written_extra(std::string_view name, std::string_view text);
/// What `log_extras` lists the entries with that text under: severity=error
std::string listed_extra(std::string_view name, std::string_view text);

}  // namespace flexi::stores::sqlite
