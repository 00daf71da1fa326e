// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connectors/driver_names.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/postgres/blocking_connection.hpp"

namespace flexi::connectors::postgres {

/// Where a table is, and how to get there.
struct TableAddress {
  std::string name{};   ///< Endpoint::name
  std::string table{};  ///< as in SQL, quoted
  std::string plain{};  ///< its own name alone
  std::vector<std::map<std::string, std::string>> hosts{};  ///< libpq's keywords for each

  struct Tls {
    std::string sslmode = "prefer", sslrootcert{};
    void describe(runtime::OptionVisitor& v);
  };
  /// @return invalid_argument where there is no table
  static core::Result<TableAddress> of(const Endpoint& endpoint, const Tls& tls);
};

/// A table that is there, and a connection to it.
struct Table {
  std::unique_ptr<drivers::postgres::BlockingConnection> connection;
  std::int64_t oid = 0;
  std::map<std::string, std::string, std::less<>> columns{};  ///< and their types

  /// @return unavailable, nothing was sent: which server or table, and what to do
  static core::Result<Table> open(const TableAddress& address);
  bool has(std::string_view column) const { return columns.contains(column); }
  const std::string& type_of(std::string_view column) const { return columns.find(column)->second; }
};

/// `error` as one about this table.
core::Error about(const TableAddress& address, core::Error error);

}  // namespace flexi::connectors::postgres
