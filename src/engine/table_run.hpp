// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "engine/delete_limit.hpp"
#include "tables/table_sink.hpp"

namespace flexi::engine {

using tables::Names;

/// Error::code of an attempt that must be repeated with TableRead::forget_position(). The message is the reason.
inline constexpr std::string_view kPositionLost = "position-lost";

struct SyncOptions {
  bool keeps_rows = false, is_forced = false, is_strict = false, is_dry_run = false;
  bool finds_deletes = false;  ///< even with a cursor
  DeleteLimit max_deletes{};
  tables::Partition partition{};
  std::string stamp_field{};  ///< tables::TableContent::stamp_field
};

/// What becomes of a table's rows whose keys are not among those that a run brings.
enum class AbsentRows {
  remove,
  keep,
  refuse,     ///< the run fails if there are any, because they have not passed its filters, masks and steps
  undecided,  ///< likewise, because those that have left the filter cannot be told from those that the source has
              ///< purged
};

/// What a run wants of one table.
struct TableRun {
  rows::RowSpool* rows = nullptr;
  tables::SyncSurvey survey{};
  std::optional<Names> key{};  ///< as the user has chosen it. None: the primary key
  Names source_key{};
  bool has_unique_numbers = false;  ///< in `source_key`, as in tables::TableContent
  bool is_partial = false;          ///< the rows are only those that have changed
  bool is_probe = false;            ///< as in tables::TableContent
  tables::SyncState state{};        ///< the origin and the settings
  /// Adds the masks and the position, once all rows are read.
  std::function<void(tables::SyncState&)> complete = [](auto&) {};
  Names parent_key{};  ///< tables::TableContent::parent_key
  AbsentRows absent = AbsentRows::remove;
  std::function<bool(std::string_view field)> is_cast_to_text{};  ///< or null
  rows::RowSpool* source_keys = nullptr;                          ///< as in tables::TableContent
  rows::RowSpool* filtered_keys = nullptr;                        ///< likewise
  std::string version_field{};                                    ///< likewise
  bool has_files = false;  ///< so rows that differ may share a key, if the command says which one wins
  bool has_api_items = false;
  bool is_download = false;  ///< those items are the rows of a file

  // What the attempts to write it have found.
  std::optional<std::int64_t> repeated_rows{};  ///< that were removed from `rows`. None: they have not been looked for
  std::int64_t matched_rows = 0;
  std::optional<tables::SyncChanges> changes{};  ///< that the last one was about to publish

  bool keeps_rows() const { return absent != AbsentRows::remove; }
};

}  // namespace flexi::engine
