// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <span>

#include "connectors/postgres/changes/pgoutput.hpp"
#include "connectors/postgres/changes/position.hpp"
#include "connectors/postgres/changes/row_values.hpp"
#include "connectors/postgres/table.hpp"
#include "core/source.hpp"
#include "tables/schema.hpp"

namespace flexi::connectors::postgres {

/// A table whose changes are read.
struct CapturedTable {
  std::uint32_t oid = 0;
  std::string schema{}, name{};
  bool is_partitioned = false, is_owned = false;
  std::vector<RelationColumn> columns{};  ///< without generated ones
  std::vector<std::string> key{};         ///< in the order of its index; empty: it has none
  std::string row_filter{};               ///< of its publication
  std::string fingerprint{};              ///< Catalog::fingerprint(), from before the columns and the key were read
  TableVersion version{};                 ///< from before its snapshot, if it needs one
  std::uint64_t estimated_rows = 0;
  bool is_used_as_type = false;  ///< by a column or another type

  std::string quoted() const { return pg::quoted_name(schema) + "." + pg::quoted_name(name); }
  std::string display_name() const { return tables::display_name(schema, name); }
  /// For FROM and publications. Tables that inherit from it are left out.
  std::string only() const { return (is_partitioned ? "" : "ONLY ") + quoted(); }
};

/// What a table must be fit for.
enum class TableUse { changes, preview, single_snapshot };

/// For $1::text[].
pg::Value oid_array(std::span<const CapturedTable> tables);

/// Why a table cannot be captured. The text ends where the SQL that corrects it can follow.
struct TableProblem {
  std::string text, sql;
};

struct SlotState {
  bool is_ours = false;  ///< it belongs to this database, and uses pgoutput
  bool is_lost = false;
  std::int64_t reader_pid = 0;
  Lsn confirmed = 0;
  std::uint64_t retained_bytes = 0;
  bool lacks_failover = false;  ///< the server could synchronise it to standbys, but it is not marked for that
};

/// What a change source asks its database over an ordinary connection. Errors name what is missing, and the SQL that
/// adds it.
/// Lifetime/threads: one thread
class Catalog {
 public:
  static core::Result<Catalog> open(const TableAddress& address, const std::function<bool()>& interrupted,
                                    std::chrono::milliseconds stall_timeout = core::Intake::kDefaultStallTimeout);

  pg::BlockingConnection& connection() { return *connection_; }
  int major_version() const { return major_version_; }
  /// The server's own words are part of an error's message.
  core::Result<pg::Rows> ask(const std::string& sql, const std::vector<pg::Value>& values = {});
  /// Likewise, for a query that is repeated for each table: see BlockingConnection::ask_prepared().
  core::Result<pg::Rows> ask_prepared(const pg::BoundStatement& query);
  /// Likewise, several statements.
  core::Result<void> run(const std::string& sql);

  /// Sends the queries in one round trip. While `work` runs, ask() returns their answers instead of sending them.
  core::Result<void> with_answers(std::span<const pg::BoundStatement> queries,
                                  const std::function<core::Result<void>()>& work);
  /// Those of table(), for with_answers().
  static std::vector<pg::BoundStatement> table_queries(const std::string& quoted, std::uint32_t oid, TableUse use);

  bool is_standby() const { return is_standby_; }
  core::Result<void> check_wal_level();
  /// @param quoted as in SQL
  /// @return invalid_argument if it cannot be published, or publishing it would break its UPDATEs
  /// @param fix gets the SQL with which an error ends, if any
  core::Result<CapturedTable> table(const std::string& quoted, TableUse use, std::string* fix = nullptr);
  core::Result<std::vector<std::string>> key_of(std::uint32_t table);
  core::Result<std::set<std::string>> generated_columns(std::uint32_t table);
  /// A digest of the table's name, columns, key, partitions and files. It takes no lock on the table.
  core::Result<std::string> fingerprint(std::uint32_t table);
  /// Whether it still has its name and fingerprint.
  core::Result<bool> is_unaltered(const CapturedTable& table);
  /// Whether each name still refers to the same table.
  core::Result<bool> have_same_names(std::span<const CapturedTable> tables);
  /// Those of the tables whose UPDATEs and DELETEs fail while they are published, each with the cause and the remedy.
  /// It takes no lock on them.
  core::Result<std::map<std::uint32_t, TableProblem>> unpublishable(const std::vector<std::uint32_t>& tables);
  core::Result<ValueType> type(std::uint32_t oid);
  core::Result<std::optional<SlotState>> slot(const std::string& name);
  /// @param count how many more are needed
  core::Result<void> check_free_slots(int count);

  /// None: there is no such publication.
  core::Result<std::optional<std::set<std::uint32_t>>> published_tables(const std::string& publication);
  /// Applies the publication's column list and row filter, so that a snapshot shows no more than the stream.
  core::Result<void> restrict(CapturedTable& table, const std::string& publication);
  core::Result<void> restrict_all(std::span<CapturedTable> tables, const std::string& publication);

 private:
  std::unique_ptr<pg::BlockingConnection> connection_;
  std::map<std::uint32_t, ValueType> types_;
  std::map<std::string, pg::Rows> answers_;
  int major_version_ = 0;
  bool is_standby_ = false;
};

/// Makes the session's text output independent of the server's settings, and replaces its time limits.
/// @param stall_timeout Intake::stall_timeout()
core::Result<void> configure_for_changes(pg::BlockingConnection& connection, std::chrono::milliseconds stall_timeout);
/// Moves the server's words into the message.
core::Error with_server_words(core::Error error);

}  // namespace flexi::connectors::postgres
