// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/postgres/blocking_connection.hpp"

namespace flexi::connectors::postgres {

namespace pg = drivers::postgres;

struct TableAddress {
  std::string name{};                                       ///< Endpoint::name
  std::string table{};                                      ///< quoted for SQL
  std::string plain{};                                      ///< without schema and quotes
  std::vector<std::map<std::string, std::string>> hosts{};  ///< libpq's keywords for each
  std::string schema{};  ///< the option of that name; empty also for `public`, which other clients' addresses have

  struct Tls {
    std::string sslmode = "prefer", sslrootcert{}, sslcert{}, sslkey{}, channel_binding{};
    void describe(runtime::OptionVisitor& v);
  };
  /// @return invalid_argument if the address names no table
  static core::Result<TableAddress> of(const drivers::Endpoint& endpoint, const Tls& tls);
  /// Of the path's first segment; it names no table.
  static core::Result<TableAddress> of_database(const drivers::Endpoint& endpoint, const Tls& tls);
  /// @param written "orders" or "sales.orders"
  void set_table(std::string_view written);
  /// The schema and the name that the mirror of a source's table has by default.
  std::pair<std::string, std::string> mirror_name(std::string_view source_schema, std::string_view source_table) const;
};

/// Refuses the option `schema` beside `changes`, where it would have no effect.
core::Result<void> check_source_schema(const drivers::Endpoint& endpoint);

struct Column {
  std::string name;
  std::string declared_type;
  /// Without domains and length. An explicit cast to a type with a length truncates silently, whereas an assignment
  /// fails.
  std::string base_type;
  std::size_t max_length = 0;  ///< of a string type; 0: unlimited
  char category = 0;           ///< pg_type.typcategory
  bool is_generated = false;   ///< GENERATED ALWAYS
  bool is_identity = false;
  std::string comment{};
  bool has_default = false;
  bool has_own_collation = false;  ///< only then may two texts be equal although their bytes differ

  bool is_string() const { return category == 'S'; }
  bool is_money() const { return base_type == "money"; }
  /// An array or a composite type, which the server converts from JSON.
  bool is_structured() const { return category == 'A' || category == 'C'; }
};

/// An existing table or view, and a connection to its database.
struct Table {
  std::unique_ptr<pg::BlockingConnection> connection;
  std::int64_t oid = 0;
  std::string schema{};
  char kind = 0;  ///< pg_class.relkind
  bool has_row_security = false;
  bool has_children = false;  ///< by inheritance, so that its unique indexes do not cover them
  std::map<std::string, Column, std::less<>> columns{};

  /// Reads the definition.
  /// @return not_found, naming the table and the remedy
  core::Result<void> describe(const TableAddress& address) { return describe(address, *connection); }
  core::Result<void> describe(const TableAddress& address, pg::BlockingConnection& over);
  // Its parts. Without rows, read() leaves no oid.
  static pg::BoundStatement describe_statement(const TableAddress& address);
  static core::Error describe_error(const TableAddress& address, const pg::BlockingConnection& over, core::Error error);
  void read(const pg::Rows& rows);
  /// Null: there is no such column.
  const Column* find(std::string_view name) const;
  /// Also finds `first_name` by "First Name", unless several columns fit.
  const Column* find_similar(std::string_view name) const;
  bool stores_rows() const { return kind == 'r' || kind == 'p'; }
};

/// Error::code of connect(), whose errors name the address.
inline constexpr std::string_view kNotConnected = "not-connected";

/// To the first of its hosts that accepts.
/// @param extra further keywords of libpq's
core::Result<std::unique_ptr<pg::BlockingConnection>> connect(const TableAddress& address,
                                                              const std::function<bool()>& interrupted = {},
                                                              const std::map<std::string, std::string>& extra = {});

using pg::quoted_literal;

std::string missing_table_message(const TableAddress& address);
/// Prefixes the error's message with the address, if that has a name.
core::Error about(const TableAddress& address, core::Error error);

}  // namespace flexi::connectors::postgres
