// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/source.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "engine/sync.hpp"
#include "rows/schema.hpp"
#include "services/broker/custom_action_options.hpp"
#include "tables/database.hpp"
#include "tables/masks/inheritance.hpp"
#include "tables/selection.hpp"

namespace flexi::apps {

/// What becomes one table.
struct SourcePart {
  using Open = std::function<core::Result<std::unique_ptr<core::Source>>()>;

  std::string url;
  rows::Schema schema{};      ///< from the catalog; without columns if it is no SQL table
  engine::SyncInput input{};  ///< with its name, if it has one, and its origin
  Open open{};                ///< null: it is a child table
  bool is_on_server = false;  ///< where several transactions can write at once
};

struct SourceParts {
  std::vector<SourcePart> parts{};
  std::optional<tables::Selection> selection{};  ///< none: the address names one table
  std::vector<rows::Schema> catalog{};           ///< including the tables that are not selected
  /// That has listed `catalog`, so further questions need no new connection. Null for ADBC, whose driver may lock a
  /// file that is also the destination.
  std::shared_ptr<tables::Database> database{};
  /// The tables of the job that flags leave out of this run. A setting may be only for them.
  std::vector<SourcePart> skipped{};
  tables::Ancestors ancestors{};  ///< only if the job has masks or excludes columns

  tables::Names ancestors_of(const std::string& table) const {
    return ancestors.contains(table) ? ancestors.at(table) : tables::Names();
  }
  bool is_one_table() const { return parts.size() == 1 && skipped.empty(); }
};

using ListStates = std::function<core::Result<std::vector<tables::SyncState>>(const SourcePart& any)>;

/// @param divides_files each file of a folder or pattern is a table
/// @param list_states of the destination, whose tables keep their names. Null: it cannot list them
/// @return possibly no part
core::Result<SourceParts> list_source_parts(const services::broker::CustomActionOptions& action, bool divides_files,
                                            const ListStates& list_states);

/// Cryptographic, because the text may contain a secret.
std::string digest_of_text(const std::string& text);
/// The address of a database, without its table or query.
std::string database_of(const drivers::Endpoint& endpoint);

}  // namespace flexi::apps
