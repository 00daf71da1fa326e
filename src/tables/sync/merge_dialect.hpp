// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/diagnostics.hpp"
#include "tables/sync/stored_rows.hpp"
#include "tables/sync/triggers.hpp"
#include "tables/table_sink.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::tables {

inline constexpr const char* kSyncStateTable = "flexiconnect_syncs";

/// A table's row of `flexiconnect_syncs`.
struct StateRow {
  std::string table = kSyncStateTable;  ///< as SQL
  std::string name{};
  std::string creation{};  ///< the statement that creates that table; empty: it exists
};

struct Staging {
  std::string name;  ///< needs no quotes
  Names key{};
  std::string stamp_column{};  ///< of TableContent::stamp_field
  bool gets_only_key = false;
};

/// How long a run waits for another one that is writing its table.
enum class Patience {
  limited,
  for_rollback,  ///< the run's previous attempt may hold the lock until the server has undone it
  unlimited,
};

/// Unless a load is complete, its writer has left out rows that need a wider column.
enum class LoadOutcome {
  complete,
  stage_again,  ///< the table has been altered, so its staging table is outdated
  begin_again,  ///< the store alters the table once the transaction has ended
};

/// What `sync` needs of a database, besides its TableStore and ReplacingStore, whose connection it uses.
/// In its SQL, `t` is the user's table and `s` a temporary one. The defaults are PostgreSQL's, SQLite's and DuckDB's.
class MergeDialect {
 public:
  virtual ~MergeDialect() = default;

  /// Whether it has several connections at once, and keeps them between transactions.
  virtual bool is_server() const { return false; }
  /// Database::identity(), on a server.
  virtual core::Result<std::string> server_database() { return core::unimplemented("it is not on a server"); }
  // On a server, these enclose the use of a connection, unless the store disconnects.
  /// From now on, only silence is limited, and not the duration of a statement.
  virtual void begin_session() {}
  /// Undoes what would otherwise remain in the connection.
  virtual core::Result<void> end_session() { return core::ok(); }
  /// While the source is being read: does what the start of a transaction would otherwise wait for.
  virtual core::Result<void> expect_transaction() { return core::ok(); }
  /// Reads at once what a survey of these tables asks of the catalog, until end_session().
  virtual core::Result<void> prefetch(const Names& /*tables*/) { return core::ok(); }

  /// Whether a transaction that creates and loads a table can be undone.
  virtual bool can_undo_creation() const { return true; }
  /// Whether an update costs as much for a column that keeps its values as for one that changes.
  virtual bool rewrites_assigned_columns() const { return false; }
  /// TableSink::other_spellings(), without schemas or quotes.
  virtual core::Result<std::vector<Names>> other_spellings(const Names& /*tables*/) { return std::vector<Names>(); }
  virtual core::Result<StateRow> find_state(const std::string& table) = 0;
  /// Refuses to create the state table if that would harm the database's other users.
  /// @param tables all that the run writes
  virtual core::Result<void> check_new_state_table(const StateRow&, const Names& /*tables*/, const core::Diagnostics&) {
    return core::ok();
  }
  /// Ownership::owner of an existing table.
  virtual core::Result<std::string> mirror_owner(const std::string& table) = 0;
  virtual core::Result<Names> primary_key(const TableDefinition& table) { return table.key; }
  /// SyncSurvey::condition, after the store has described the table.
  /// @param tables all that the run writes
  virtual core::Result<std::string> own_rows(const std::string& /*table*/, const Names& /*tables*/) {
    return std::string();
  }
  /// Whether a column of times holds a day and its midnight as two values.
  virtual bool stores_times_as_text() const { return false; }
  /// Before a query outside a transaction, which may take long or wait for a lock.
  virtual core::Result<void> allow_long_query() { return core::ok(); }
  /// Whether other programs can write while it is connected.
  virtual bool has_other_writers() const { return true; }
  /// In place of TableStore::begin(), if that keeps the writers of all tables out.
  /// @return false: it does not, and nothing has begun
  virtual core::Result<bool> begin_unlocked() { return false; }
  /// After that, before the first write. The temporary tables stay.
  /// @return false: somebody else has written the database since
  virtual core::Result<bool> lock_database() { return true; }
  /// Keeps other runs out until the commit, even if the table does not exist yet.
  virtual core::Result<void> begin_merge(const std::string& /*table*/, const StateRow&, Patience) { return core::ok(); }
  /// Keeps other writers out until the commit, but not readers. They queue behind it, so each attempt waits briefly.
  virtual core::Result<void> exclude_writers(const std::string& /*table*/) { return core::ok(); }
  /// Whether the next statements should find the table's rows by its index, because they concern only a few.
  virtual core::Result<void> prefer_lookups(bool /*prefers*/) { return core::ok(); }
  /// Whether a statement does only what it says, because the table has no triggers, rules or foreign keys. After
  /// exclude_writers(). False: that is unknown.
  virtual core::Result<bool> is_plain(const std::string& /*table*/) { return false; }

  /// For each table, the text of its triggers and rules. Empty: it has none.
  virtual core::Result<Names> trigger_texts(const Names& tables) { return Names(tables.size()); }
  /// Of the whole database.
  virtual core::Result<std::vector<StoredProgram>> stored_programs() { return std::vector<StoredProgram>(); }
  /// Whether a user may lack the privilege to see them.
  virtual bool may_hide_triggers() const { return false; }
  virtual bool can_suspend_triggers() const { return false; }
  /// Within the transaction, and without its foreign keys.
  /// @param mode none or replica
  /// @return the statements that restore them before the commit
  virtual core::Result<Names> suspend_triggers(const std::string& /*table*/, TriggerMode /*mode*/) {
    return core::conflict("this database cannot turn its triggers off: drop them, or remove ?triggers=none");
  }
  /// Removes the primary key of a new table, if building it afterwards is faster.
  /// @return the statement that adds it again, or nothing
  virtual core::Result<std::string> defer_key(const std::string& /*table*/) { return std::string(); }
  /// Creates a temporary table with the types and defaults of `table`, but without constraints or generated columns.
  /// @return its writer, which has the definition of `table`
  virtual core::Result<std::unique_ptr<TargetTable>> open_staging(const std::string& table, const Staging& staging) = 0;
  /// For a full read by the primary key, after open_staging(). Null: staging every row is as fast.
  virtual std::unique_ptr<StoredRows> open_stored_rows(const std::string& /*table*/, const Staging&,
                                                       const SyncSurvey&) {
    return nullptr;
  }
  /// After the last row of a table.
  virtual LoadOutcome end_load() { return LoadOutcome::complete; }
  /// Prepares a filled temporary table for joins by its key.
  virtual core::Result<void> index_staging(const Staging&) { return core::ok(); }
  /// Before the statement that updates the changed rows.
  virtual core::Result<void> begin_update() { return core::ok(); }
  /// Makes the sequences of these columns continue after their highest values.
  virtual core::Result<void> advance_sequences(const std::string& /*table*/, const Names& /*columns*/) {
    return core::ok();
  }

  // `name` is the column's, quoted.
  virtual std::string matches(const TargetColumn& /*column*/, const std::string& name) const {
    return "t." + name + " = s." + name;
  }
  /// Whether matches() may hold for two texts that differ, because of the column's collation.
  virtual bool matches_loosely(const TargetColumn& /*column*/) const { return true; }
  /// Exactly, so whatever the collation, and also for NULL.
  virtual std::string differs(const TargetColumn& column, const std::string& name) const = 0;
  /// Expressions for GROUP BY, which are equal for two rows only if these columns do not differ.
  virtual Names row_identity(const Key& columns) const = 0;
  /// For a column of times or numbers.
  virtual std::string is_newer(const TargetColumn& /*column*/, const std::string& name) const {
    return "t." + name + " > s." + name;
  }
  virtual std::string assignment(const std::string& name) const { return name + " = s." + name; }

  /// A SELECT follows, which takes rows with their key from the table `staged`.
  virtual std::string create_temporary(const std::string& name, const std::string& /*staged*/) {
    return "CREATE TEMP TABLE " + name + " AS ";
  }
  virtual std::string delete_from(const std::string& table) const { return "DELETE FROM " + table + " AS t"; }
  /// A WHERE follows.
  virtual std::string update_from(const std::string& table, const std::string& staged,
                                  const std::string& assignments) const {
    return "UPDATE " + table + " AS t SET " + assignments + " FROM " + staged + " AS s";
  }
  /// The query that runs this update_from() of a plain table, and selects the staged rows that it has not used.
  virtual std::string select_unused(const std::string& /*update*/, const std::string& /*staged*/) const { return {}; }
  /// Between the columns and the SELECT of an INSERT.
  virtual std::string insert_clause() const { return {}; }
};

}  // namespace flexi::tables
