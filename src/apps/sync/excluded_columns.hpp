// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// Gives each table the exclusions that concern it. An exact name that matches nothing is an error, because a
/// misspelt one would let its column through.
/// @param given TABLE.COLUMN, either of which may be a pattern; or a COLUMN of any table
/// @param alias a further name of the only table
core::Result<void> exclude_columns(SourceParts& source, const tables::Names& given, const std::string& alias);

}  // namespace flexi::apps
