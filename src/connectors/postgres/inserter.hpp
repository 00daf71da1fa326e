// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <simdjson.h>

#include <chrono>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/table.hpp"
#include "core/destination.hpp"

namespace flexi::connectors::postgres {

struct TargetColumns {
  std::string id = "message_id", payload = "payload";
};

/// Inserts records into a table, skipping those whose id is already there.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class Inserter {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  Inserter(const TableAddress& address, const TargetColumns& names, Table& table) : address_(address), names_(names), table_(table) {}

  /// Verifies that the table can keep ids complete and unique, and that the role may insert.
  core::Result<void> check_table();
  /// Stores the first records, at least one, in one transaction. @return how many; after an error, none are known to be stored
  core::Result<std::size_t> insert(std::span<const core::Outgoing> records);
  /// The SQLSTATE of the last insert() that failed. Empty: the connection failed.
  const std::string& sqlstate() const { return sqlstate_; }

 private:
  using Fields = std::vector<std::string_view>;  ///< sorted keys of Table::columns

  core::Result<std::size_t> insert_payloads(std::span<const core::Outgoing> records, const Column& payload);
  core::Result<void> copy_payloads(std::span<const core::Outgoing> records);
  core::Result<std::size_t> insert_fields(std::span<const core::Outgoing> records);
  core::Result<void> insert_run(std::span<const core::Outgoing> records, const Fields& fields);
  core::Result<void> read_fields(std::string_view json, Fields& fields);
  std::string statement(std::string_view columns, std::string_view values, std::string_view value_type, std::string_view join = {}) const;
  core::Result<pg::Rows> execute(const std::string& sql, const std::vector<pg::Value>& values = {});
  core::Error explain(core::Error error);

  const TableAddress& address_;
  const TargetColumns& names_;
  Table& table_;
  std::string sqlstate_, buffer_;
  bool expects_duplicates_ = false;
  simdjson::dom::parser parser_;
};

}  // namespace flexi::connectors::postgres
