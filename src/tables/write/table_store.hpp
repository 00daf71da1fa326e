// SPDX-License-Identifier: Apache-2.0
#pragma once

// The port of the table engine. A store knows its database's catalog, types, SQL and errors, and has no policy.
//
// Errors: invalid_argument and conflict concern a row. Any other kind makes the records wait.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/diagnostics.hpp"
#include "tables/ownership.hpp"
#include "tables/write/store_extensions.hpp"
#include "tables/write/target_table.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::tables {

/// Error::code of a failed write that may have had any of the transaction's rows. Otherwise an error concerns the last.
inline constexpr std::string_view kUnknownRow = "unknown-row";
/// Error::code of a transaction that the store will write in another way, so that it is repeated at once.
inline constexpr std::string_view kWriteAgain = "write-again";

/// Error::code of an alteration that a view cannot follow. Nothing has changed, and the transaction continues.
inline constexpr std::string_view kViewInTheWay = "view-in-the-way";

class ReplacingStore;

/// What keeps a record from being stored twice.
enum class Deduplication { cursor, ids, key };

struct Writer {
  std::string name{};         ///< Delivery::writer
  std::string former_name{};  ///< of a mirror's last change, which differs after a restore of the journal
  Deduplication deduplication = Deduplication::cursor;
  bool is_fenced = false;

  bool has_cursor() const { return !name.empty() && deduplication == Deduplication::cursor; }
};

struct TableNames {
  std::string sql;    ///< quoted
  std::string scope;  ///< selects the rows that its own changes have written
  std::string full;   ///< in checkpoints and warnings
};

/// The row "snapshot:WRITER:NAME" of `flexiconnect_cursors`.
struct SnapshotMark {
  std::string name;
  std::optional<std::int64_t> offset{};  ///< identifies the snapshot, unless the name does
};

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
    Role role = Role::field;               ///< an `id` is unique
    std::string copied_type{};             ///< from CopiedTypes, or from a cast
    std::optional<NearestType> nearest{};  ///< only with Traits::enforces_sizes
    bool is_cast = false;  ///< the user has chosen `copied_type`, or else the type of `wanted`, so it never widens
    bool has_only_nulls = false;  ///< so its new type need not be related to the old one
    bool is_binary_json = false;  ///< as in TargetColumn
    bool parses_texts = false;    ///< it is text, and each stored text spells a value of its new type

    void set_cast(const std::string& type);
  };

  std::vector<ColumnChange> columns{};
  std::vector<std::string> key{};
  bool replaces_key = false;
  /// Of a mirror: its source's definition, and the one before. A column whose type both map to alike stays as it is.
  const Schema *source = nullptr, *former_source = nullptr;
  bool is_sync = false;  ///< as in WriteOptions
};

/// Which of their sources' values the created columns of a database can hold.
struct TypeLimits {
  bool has_zero_dates = true;     ///< such as 0000-00-00
  bool has_distant_dates = true;  ///< infinity, and the years before 1 and after 9999
  bool has_non_finite_floats = true, has_non_finite_decimals = true;
  bool has_irregular_arrays = true;    ///< with several dimensions, or with bounds
  int decimal_digits = 0;              ///< 0: any number
  int decimal_scale = 0;               ///< the largest that a source can declare
  std::span<const int> open_scales{};  ///< that a column can get for a source's decimal without such a size
  /// Beside a type that keeps a document's text, it has one that compares documents, and refuses some.
  bool has_binary_json = false;
};

/// Lifetime/threads: one thread at a time; calls block
class TableStore {
 public:
  struct Traits {
    bool ddl_commits = false;         ///< so do clear(), save_entry() and creating `flexiconnect_cursors`
    bool ddl_blocks_readers = false;  ///< so it is committed before the rows that need it
    bool fires_triggers = false;      ///< in a mirror
    /// A user who writes by a key or by ids needs no privilege on `flexiconnect_cursors`.
    bool keys_replace_cursor = false;
    ValueStorage storage{};
    std::size_t max_batch_records = 16'384;
    std::string_view engine{};    ///< the Schema::engine whose native types it copies
    bool enforces_sizes = false;  ///< so the engine chooses and widens a NearestType for each declared column
    TypeLimits limits{};
    bool views_pin_columns = false;  ///< so alter() recreates the views that read a column whose type changes
  };
  struct Counts {
    std::uint64_t skipped = 0;  ///< by Operation::insert_new
    std::uint64_t dropped = 0;  ///< by a trigger or a constraint
  };
  using Renames = std::vector<std::pair<std::string, std::string>>;

  virtual ~TableStore() = default;
  virtual Traits traits() const = 0;
  /// Whether its tables implement TargetTable::begin_cells(). Any thread.
  virtual bool takes_cells() const { return false; }
  /// Null: the engine migrates mirrors, with save_entry(), rename_columns() and alter().
  virtual NativeMigrations* migrations() { return nullptr; }
  /// Null: the mirrors that the engine migrates get only their columns and keys.
  virtual StructureDialect* structure() { return nullptr; }
  /// Null: alter() chooses the type of a declared column.
  virtual CopiedTypes* copied_types() { return nullptr; }
  /// Null only in tests: it cannot take whole tables.
  virtual ReplacingStore* replacing() { return nullptr; }

  // A delivery begins with connect(), and ends with release(), or after an error with disconnect().
  virtual core::Result<void> connect(const core::Diagnostics& diagnostics) = 0;
  /// Connects without side effects.
  /// @return false: the first delivery will create the database
  virtual core::Result<bool> connect_to_probe() = 0;
  /// For a probe.
  /// @param first_run the writer of a copy that is about to start, or null
  virtual core::Result<void> check_privileges(const Writer* /*first_run*/, const core::Diagnostics&) {
    return core::ok();
  }
  /// Before the first transaction of a delivery.
  virtual core::Result<void> set_writer(const Writer&) { return core::ok(); }
  virtual core::Result<void> release() { return core::ok(); }
  virtual void disconnect() = 0;

  // Locks that last at least for the transaction. A database whose transactions exclude each other needs none.
  virtual core::Result<bool> try_lock_writer(const std::string& /*writer*/) { return true; }
  /// Ends the connection that has the lock,
  ///   because a frozen process would keep it for ever.
  virtual core::Result<void> seize_writer(const std::string& /*writer*/) { return core::ok(); }
  virtual core::Result<void> lock_definition(const std::string& /*table*/) { return core::ok(); }

  virtual core::Result<void> begin() = 0;
  /// Waits for the flushed writes.
  virtual core::Result<Counts> finish_writes() = 0;
  /// Returns once the transaction is on disk.
  virtual core::Result<void> commit() = 0;
  /// Also without a transaction.
  virtual core::Result<void> roll_back() = 0;

  // After a failed transaction has been rolled back.
  /// @return whether it may have relied on a definition from an earlier delivery, which is now read again
  virtual bool expire_definitions() { return false; }
  /// Whether one row can cause its error, although that is no known refusal.
  virtual bool may_concern_row() const { return false; }
  /// The reason for the dead letter of its only record.
  virtual core::Error explain_refusal(const core::Error& error) { return core::invalid_argument(error.message); }

  /// The rows of `flexiconnect_cursors` whose names start with the prefix. Creates that table if it is missing.
  virtual core::Result<WriterCursors> load_cursors(const std::string& prefix) = 0;
  virtual core::Result<void> save_cursor(const std::string& name, const WriterCursor& cursor) = 0;
  /// Empty if the table has none.
  virtual core::Result<RegistryEntry> load_entry(const std::string& table) = 0;
  virtual core::Result<void> save_entry(const std::string& table, const RegistryEntry& entry);
  /// Sets Ownership::other_writer, of each table that has an entry without one that the user may write.
  virtual core::Result<void> note_other_writer(std::span<const std::string> tables, std::string_view label);

  /// The table that takes the changes of a source's table.
  virtual std::string mirror_name(std::string_view schema, std::string_view table) const {
    return display_name(schema, table);
  }
  /// A server reads at once what load_entry() and open() will need for these mirrors.
  virtual core::Result<void> prefetch(std::span<const std::string> /*tables*/) { return core::ok(); }
  /// @return not_found, with the remedy
  virtual core::Error missing_table(const std::string& table) = 0;
  /// Without columns if the table does not exist.
  virtual core::Result<TableDefinition> describe(const std::string& table) = 0;
  /// Likewise.
  /// @param source of a mirror, or null; outlives the result
  virtual core::Result<std::unique_ptr<TargetTable>> open(const std::string& table, const Schema* source) = 0;
  virtual core::Result<bool> has_rows(const std::string& table) = 0;
  /// Whether the column is not NULL in some row.
  virtual core::Result<bool> has_values(const std::string& table, const std::string& column);
  /// @return whether to continue
  using VisitText = std::function<bool(std::string_view text)>;
  /// In a transaction: the values of a text column, without its NULLs.
  virtual core::Result<void> scan_texts(const std::string& table, const std::string& column, const VisitText& visit);
  /// In a transaction: the views that read the column, or may do so.
  virtual core::Result<std::vector<std::string>> views_on(const std::string& table, const std::string& column);
  /// Before lock_definition(), if these columns will get other types. Readers lock a view before its table.
  virtual core::Result<void> lock_views(std::span<const std::string> /*columns*/) { return core::ok(); }
  virtual core::Result<void> clear(const std::string& table) = 0;
  /// Runs queries of TargetTable::sample_query() and RowSamples::count_query(); a server does so in one round trip.
  virtual core::Result<std::vector<SampleDigest>> read_samples(std::span<const std::string> queries) = 0;
  /// @param index how many columns precede it
  /// @return invalid_argument if there cannot be such a column
  virtual core::Result<void> check_new_column(std::string_view name, std::size_t index) const = 0;
  /// Whether a column has no limit beyond its NearestType, such as an enum's members, that the source's lacks.
  /// Otherwise alter() widens it.
  /// @param stored has a NearestType
  /// @param declared has a native type of Traits::engine
  virtual core::Result<bool> holds_native_type(const std::string& /*table*/, const TargetColumn& /*stored*/,
                                               const Column& /*declared*/) {
    return true;
  }
  virtual core::Result<void> alter(const TableDefinition& table, const Alteration& alteration) = 0;
  /// The old and new names take effect together.
  virtual core::Result<void> rename_columns(const std::string& table, const Renames& renames);

  // For cascades. These statements run in the transaction, after the flushed writes, and may take long.
  using Texts = std::vector<std::vector<std::string>>;
  virtual core::Result<Texts> select_texts(const std::string& /*sql*/, int /*columns*/) {
    return core::unimplemented("it has no SQL");
  }
  virtual core::Result<void> change_rows(const std::string& sql);
  /// Selects a column as text, and bytes as hexadecimal digits.
  virtual std::string text_expression(const TargetColumn& column) const;
  virtual std::string text_literal(std::string_view text) const;
  virtual std::string bytes_literal(const std::string& hex) const { return "x'" + hex + "'"; }

  // SQL that errors offer to the user.
  virtual std::string quote(std::string_view name) const = 0;
  virtual TableNames names_of(const std::string& table) const { return {quote(table), quote(table), table}; }
  virtual std::string clear_statement(const std::string& table) const = 0;
  virtual std::string cursor_statement(const std::string& name, std::int64_t offset) const = 0;
  virtual std::string id_type() const { return "varchar(255)"; }
  virtual std::string cursor_table() const { return "flexiconnect_cursors"; }

  // Parts of the names in `flexiconnect_cursors`, so they never change.
  /// The same for two names of one table.
  virtual std::string canonical_name(const std::string& table) const { return names_of(table).full; }
  virtual SnapshotMark snapshot_mark(const std::string& table, const std::string& lsn) const {
    return {lsn + ":" + table};
  }

 protected:
  static core::Error no_such_table(const std::string& table, const core::Result<std::vector<std::string>>& existing);
  /// For a database that keeps its views as text.
  /// @param views the name and the SQL of each
  static std::vector<std::string> views_naming(const std::string& table, const Texts& views);
  /// With interim names, because columns may swap theirs.
  static Renames one_at_a_time(const Renames& renames);
};

}  // namespace flexi::tables
