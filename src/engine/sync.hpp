// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a table without an error in its result has the rows of its source, as far as `keeps_rows` and its cursor
//   allow. Nothing is written unless the source has been read to its end.
// Recovery: a run keeps nothing on this machine, and never resumes. The next one surveys the destination again.

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/steps.hpp"
#include "engine/api_scan.hpp"
#include "engine/table_run.hpp"
#include "rows/column_spellings.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "tables/masks/leaks.hpp"
#include "tables/table_source.hpp"

namespace flexi::engine {

/// Ties a child table of an API to its parent, an earlier input. The address's own table is the first input.
struct ChildLink {
  std::size_t parent = 0;
  Names parent_key{}, columns{};  ///< fields of the parent, and their names in the child
  std::string index_column{};     ///< numbers the rows of each parent; empty: they have a key of their own
};

inline constexpr const char* kNoRules = "none";

/// How the rows of one table are made.
struct SyncInput {
  enum class Kind { database, files, api, pipe };

  std::string name{};  ///< in the summary
  Kind kind = Kind::database;
  std::optional<ChildLink> child{};  ///< then its rows are made from those of its parent
  tables::SyncOrigin origin{};
  std::string condition{};                                  ///< SQL that leaves out the rows which another input has
  std::string local_path{};                                 ///< of files
  std::optional<rows::ColumnSpellings::Scope> spellings{};  ///< none: all values stay as they are written
  bool guesses_items = false;                               ///< the source looks for the rows of wrapped JSON

  Names steps{};                    ///< begin with the filter and the masks
  Names masks{}, required_masks{};  ///< fields; a mask of every table is not required
  bool keeps_keys =
      true;  ///< no step drops or repeats a row, or changes other fields than `masks` and `removed_fields`
  Names removed_fields{};                   ///< by the steps `remove`
  Names excluded{}, required_exclusions{};  ///< columns; the latter have not been checked against a catalog
  std::string masked_original{};            ///< a table with masks, whose columns this one has
  Names required_columns{};                 ///< that steps hide, and that a source with known columns must have
  tables::ColumnDecisions decisions{};
  bool guards_columns = false;    ///< a new column that could hold text needs a decision
  bool needs_acceptance = false;  ///< it is refused unless an earlier run has synced it

  std::optional<Names> key{};
  std::string cursor{};
  bool requires_cursor = true;   ///< false: a file may lack that column, because another table has it
  std::string settings{};        ///< a digest of all else that decides its rows
  std::string rules = kNoRules;  ///< a digest of its query, filters, masks and steps

  bool has_files() const { return kind == Kind::files || kind == Kind::pipe; }
};

struct SyncJob {
  std::vector<SyncInput> inputs{};
  // Each has a table for each input.
  std::unique_ptr<tables::TableSource> source{};
  std::unique_ptr<tables::TableSink> sink{};
  /// Takes the place of `source`, if that is an API.
  std::function<core::Result<std::shared_ptr<ApiScan>>()> open_api{};
  SyncOptions options{};
  bool shares_file = false;             ///< the sink writes the file that the source reads
  std::chrono::milliseconds overlap{};  ///< 0: it depends on the source
  std::size_t jobs = 4;                 ///< how many tables or ranges are read at once, and how many groups written
  std::function<core::Result<std::unique_ptr<core::Steps>>(const Names&, const core::Diagnostics&)> compile_steps{};
  /// Whether it would read a source's table of this name. Null: it has one table.
  std::function<bool(const std::string&)> selects{};
};

struct SyncedTable {
  std::string name{};
  std::int64_t read = 0, filtered = 0;
  bool is_partial = false;  ///< it was read by its cursor
  bool is_new = false;      ///< it was created, and not as a further partition
  tables::SyncChanges changes{};
  std::optional<core::Error> error{};
};

/// The functions are called on any thread.
struct SyncObserver {
  std::function<void(const std::string& table, std::int64_t read, bool is_read)> progress = [](auto&, auto, auto) {};
  std::function<void(std::string_view)> notice = [](auto) {};
  std::function<bool()> is_cancelled = [] { return false; };
  std::shared_ptr<runtime::DiagnosticLog> diagnostics = std::make_shared<runtime::DiagnosticLog>();
};

/// A table that fails does not stop the others.
/// @return one for each input
core::Result<std::vector<SyncedTable>> run_sync(const SyncJob& job, const SyncObserver& observer);

}  // namespace flexi::engine
