// SPDX-License-Identifier: Apache-2.0
#pragma once

// The check of a masked mirror that begins anew, as each `--once` does. Its flow repeats the check, but only against
// the destination, which may have been emptied since the last run. So the copy's folder remembers the tables too.
//
// Format: the file `tables.jsonl`, as format_table_lines() writes it.

#include <optional>
#include <string>

#include "apps/flows/mirrors/mask_coverage.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Blocks.
/// @param folder of the copy, if it has run before
/// @return the source's tables, or none if there is nothing to check; conflict as MaskSurvey::check_all()
core::Result<TablesByName> check_masked_tables(const services::broker::CustomActionOptions& mirror,
                                               const std::optional<std::string>& folder,
                                               const core::Diagnostics& diagnostics);
core::Result<void> remember_masked_tables(const TablesByName& checked, const std::string& folder);

}  // namespace flexi::apps
