// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a sync job does to the rows of one table, derived from its settings without asking the source.

#include <set>
#include <string>
#include <vector>

#include "core/batch.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

struct JobPreview {
  std::set<std::string> tables{};    ///< those that its settings name
  std::string table{};               ///< whose rows are previewed; empty: no setting depends on the table
  std::set<std::string> excluded{};  ///< fields of the rows
  std::vector<std::string> steps{};  ///< its exclusions, filters, masks and own steps, in the order of a run
  bool has_action_steps = true;      ///< false: it is a child table of an API
};

/// @param table empty: the only one that the settings name
/// @return invalid_argument if there are rows, and their table is ambiguous
core::Result<JobPreview> plan_job_preview(const services::broker::CustomActionOptions& action, const std::string& table,
                                          const core::Batch& rows);

}  // namespace flexi::apps
