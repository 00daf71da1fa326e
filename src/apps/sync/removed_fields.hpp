// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the steps `remove` mean for the tables of a run.

#include <set>
#include <string>

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// The columns that these steps remove whole.
tables::Names removed_fields(const tables::Names& steps);

/// The columns that these steps hide, whole or in part, and that some table has. The other tables need not have them.
/// A column that a table has in another spelling is not among them, because it would stay there unnoticed.
/// @param steps of every table
std::set<std::string> find_optional_fields(const SourceParts& source, const tables::Names& steps);

}  // namespace flexi::apps
