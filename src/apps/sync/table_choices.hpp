// SPDX-License-Identifier: Apache-2.0
#pragma once

// Gives each table the keys, cursors, masks, filters, steps and casts that concern it.

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// After its filter and masks.
void add_steps(engine::SyncInput& input, const tables::Names& steps);
/// @param alias a further name of the only table
core::Result<void> apply_table_choices(SourceParts& source, const services::broker::CustomActionOptions& action,
                                       const std::string& alias);

struct TableFields {
  std::set<std::string> names{};
  std::optional<core::Error> failure{};  ///< of the first table that could not be read
};
/// Those of all tables. Where no catalog lists them, it reads the first rows.
TableFields fields_of_tables(std::span<const SourcePart> parts);

/// @return the option `cast` for each part
core::Result<std::vector<std::string>> casts_of_parts(const SourceParts& source, const std::vector<std::string>& casts);

}  // namespace flexi::apps
