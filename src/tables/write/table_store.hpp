// SPDX-License-Identifier: Apache-2.0
#pragma once

// The port of the table engine. A store knows its database's catalog, types, SQL and errors, and has no policy.
//
// Errors: invalid_argument and conflict concern a row. Any other kind makes the records wait.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/diagnostics.hpp"
#include "tables/ownership.hpp"
#include "tables/write/target_table.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::tables {

/// Error::code of a failed write that may have had any of the transaction's rows. Otherwise an error concerns the last.
inline constexpr std::string_view kUnknownRow = "unknown-row";

/// A table's row of `flexiconnect_tables`.
struct RegistryEntry {
  Ownership ownership{};
  Schema definition{};  ///< the source's, as last applied, including the columns that it has dropped
  /// Where DDL commits: while columns are being renamed, their former names. After a crash, it shows whether that is
  /// done.
  std::string renaming_from{};
};

/// Creates a table, or adds and changes columns. No column is dropped, and no stored value changes.
struct Alteration {
  struct ColumnChange {
    enum class Role { field, id, payload, document };

    const TargetColumn* existing = nullptr;  ///< null: it is new
    Column wanted{};
    std::string engine{};  ///< of its native type
    std::optional<InferredColumn> inferred{};
    Role role = Role::field;  ///< an `id` is unique
  };

  std::vector<ColumnChange> columns{};
  std::vector<std::string> key{};
  bool replaces_key = false;
  /// Of a mirror: its source's definition, and the one before. A column whose type both map to alike stays as it is.
  const Schema *source = nullptr, *former_source = nullptr;
};

/// Lifetime/threads: one thread at a time; calls block
class TableStore {
 public:
  struct Traits {
    bool ddl_commits = false;     ///< so do clear(), save_entry() and creating `flexiconnect_cursors`
    bool fires_triggers = false;  ///< in a mirror
    ValueStorage storage{};
    std::size_t max_batch_records = 16'384;
  };
  struct Counts {
    std::uint64_t skipped = 0;  ///< by Operation::insert_new
    std::uint64_t dropped = 0;  ///< by a trigger or a constraint
  };
  using Renames = std::vector<std::pair<std::string, std::string>>;

  virtual ~TableStore() = default;
  virtual Traits traits() const = 0;

  // A delivery begins with connect(), and ends with release(), or after an error with disconnect().
  virtual core::Result<void> connect(const core::Diagnostics& diagnostics) = 0;
  /// Connects without side effects. @return false: the first delivery will create the database
  virtual core::Result<bool> connect_to_probe() = 0;
  virtual core::Result<void> release() { return core::ok(); }
  virtual void disconnect() = 0;

  // Locks that last for the delivery. A database whose transactions exclude each other needs none.
  virtual core::Result<bool> try_lock_writer(const std::string& /*writer*/) { return true; }
  /// Ends the connection that has the lock, because a frozen process would keep it for ever.
  virtual core::Result<void> seize_writer(const std::string& /*writer*/) { return core::ok(); }
  virtual core::Result<void> lock_definition(const std::string& /*table*/) { return core::ok(); }

  virtual core::Result<void> begin() = 0;
  /// Waits for the flushed writes.
  virtual core::Result<Counts> finish_writes() = 0;
  /// Returns once the transaction is on disk.
  virtual core::Result<void> commit() = 0;
  /// Also without a transaction.
  virtual core::Result<void> roll_back() = 0;

  /// The rows of `flexiconnect_cursors` whose names start with the prefix. Creates that table if it is missing.
  virtual core::Result<WriterCursors> load_cursors(const std::string& prefix) = 0;
  virtual core::Result<void> save_cursor(const std::string& name, const WriterCursor& cursor) = 0;
  /// Empty if the table has none.
  virtual core::Result<RegistryEntry> load_entry(const std::string& table) = 0;
  virtual core::Result<void> save_entry(const std::string& table, const RegistryEntry& entry) = 0;
  /// Sets Ownership::other_writer, if the table has an entry without one that the user may write.
  virtual core::Result<void> note_other_writer(const std::string& table, std::string_view label);

  virtual core::Result<std::vector<std::string>> table_names() = 0;
  /// Without columns if the table does not exist.
  virtual core::Result<TableDefinition> describe(const std::string& table) = 0;
  /// Likewise. @param source of a mirror, or null; outlives the result
  virtual core::Result<std::unique_ptr<TargetTable>> open(const std::string& table, const Schema* source) = 0;
  virtual core::Result<bool> has_rows(const std::string& table) = 0;
  virtual core::Result<void> clear(const std::string& table) = 0;
  /// @param index how many columns precede it @return invalid_argument if there cannot be such a column
  virtual core::Result<void> check_new_column(std::string_view name, std::size_t index) const = 0;
  virtual core::Result<void> alter(const TableDefinition& table, const Alteration& alteration) = 0;
  /// The old and new names take effect together.
  virtual core::Result<void> rename_columns(const std::string& table, const Renames& renames) = 0;

  // SQL that errors offer to the user.
  virtual std::string quote(std::string_view name) const = 0;
  virtual std::string clear_statement(const std::string& table) const = 0;
  virtual std::string cursor_statement(const std::string& name, std::int64_t offset) const = 0;

  // Parts of the names in `flexiconnect_cursors`, so they never change.
  /// The same for two names of one table.
  virtual std::string canonical_name(const std::string& table) const { return table; }
  /// @param text may be longer than a name can be
  virtual std::string short_name(const std::string& text) const { return text; }

 protected:
  /// With interim names, because columns may swap theirs.
  static Renames one_at_a_time(const Renames& renames);
};

}  // namespace flexi::tables
