// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>

#include "connectors/postgres/changes/json_values.hpp"
#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

/// A table whose changes are read.
struct CapturedTable {
  std::uint32_t oid = 0;
  std::string schema{}, name{};
  bool is_partitioned = false, is_owned = false;
  std::vector<RelationColumn> columns{};  ///< without generated ones, which are not published
  std::vector<std::string> key{};         ///< in the order of its index; empty: it has none
  std::string row_filter{};               ///< of its publication

  std::string quoted() const { return pg::quoted_name(schema) + "." + pg::quoted_name(name); }
  /// For FROM and publications. Tables that inherit from it are left out.
  std::string only() const { return (is_partitioned ? "" : "ONLY ") + quoted(); }
};

struct SlotState {
  bool is_ours = false;  ///< it belongs to this database, and uses pgoutput
  bool is_lost = false;
  std::int64_t reader_pid = 0;
  Lsn confirmed = 0;
  std::uint64_t retained_bytes = 0;
};

/// What a change source asks its database over an ordinary connection. Errors name what is missing, and the SQL that adds it.
/// Lifetime/threads: one thread
class Catalog {
 public:
  static core::Result<Catalog> open(const TableAddress& address, const std::function<bool()>& interrupted);

  pg::BlockingConnection& connection() { return *connection_; }
  /// The server's own words are part of an error's message.
  core::Result<pg::Rows> ask(const std::string& sql, const std::vector<pg::Value>& values = {});

  core::Result<void> check_wal_level();
  /// @param written "orders" or "sales.orders" @return invalid_argument if it cannot be published, or publishing it would break its UPDATEs
  core::Result<CapturedTable> table(const std::string& written, bool needs_identity);
  core::Result<std::vector<std::string>> key_of(std::uint32_t table);
  core::Result<ValueType> type(std::uint32_t oid);
  core::Result<std::optional<SlotState>> slot(const std::string& name);
  /// @param count how many more are needed
  core::Result<void> check_free_slots(int count);

  /// None: there is no such publication.
  core::Result<std::optional<std::set<std::uint32_t>>> published_tables(const std::string& publication);
  /// Applies the publication's column list and row filter, so that a snapshot shows no more than the stream.
  core::Result<void> restrict(CapturedTable& table, const std::string& publication);

 private:
  std::unique_ptr<pg::BlockingConnection> connection_;
  std::map<std::uint32_t, ValueType> types_;
};

/// Makes the session's text output independent of the server's settings, and lifts its time limits.
core::Result<void> set_output_styles(pg::BlockingConnection& connection);
/// Moves the server's words into the message.
core::Error with_server_words(core::Error error);
std::string quoted_literal(std::string_view text);

}  // namespace flexi::connectors::postgres
