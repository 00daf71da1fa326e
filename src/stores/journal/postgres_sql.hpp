// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds statements and reads their rows. Every column is a bigint or a bytea, so any bytes can be stored. A list of
// rows is passed as one array per column.

#include <tuple>

#include "core/timestamp.hpp"
#include "drivers/postgres/rows.hpp"

namespace flexi::stores::journal {

namespace pg = drivers::postgres;

/// The database's clock and the time at which its server started, in microseconds since 1970.
inline const std::string kDatabaseNow = "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint";
inline const std::string kServerStart = "(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";
/// Advisory locks are keyed by this table and a flow's id. Key 0 stands for all flows.
inline const std::string kLockClass = "'flexi_journal_state'::regclass::oid";

/// The parameters of one statement. Each function returns the SQL that refers to its argument.
class Parameters {
 public:
  template <class Value>
  std::string one(const Value& value) {
    values_.push_back({.binary = true});
    append_value(values_.back().bytes, value);
    return "$" + std::to_string(values_.size()) + (is_bytes<Value> ? "::bytea" : "::bigint");
  }
  /// @param column of one row
  std::string array(const auto& rows, auto column) {
    using Value = std::decay_t<decltype(column(*std::begin(rows)))>;
    auto& out = begin_array(is_bytes<Value>, std::size(rows));
    for (const auto& row : rows) {
      const auto start = out.size() + 4;
      out.resize(start);
      append_value(out, column(row));
      store_length(out, start);
    }
    return "$" + std::to_string(values_.size()) + (is_bytes<Value> ? "::bytea[]" : "::bigint[]");
  }
  /// "unnest(…)".
  /// @param columns of one row, as a tuple
  std::string table(const auto& rows, auto columns) {
    using Tuple = decltype(columns(*std::begin(rows)));
    std::vector<Tuple> tuples;
    tuples.reserve(std::size(rows));
    for (const auto& row : rows) tuples.push_back(columns(row));
    std::string arrays;
    [&]<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
      (arrays.append(kIndex == 0 ? "" : ", ")
           .append(array(tuples, [](const Tuple& tuple) -> const auto& { return std::get<kIndex>(tuple); })),
       ...);
    }(std::make_index_sequence<std::tuple_size_v<Tuple>>());
    return "unnest(" + arrays + ")";
  }

  const std::vector<pg::Value>& values() const { return values_; }

 private:
  template <class Value>
  static constexpr bool is_bytes = std::is_convertible_v<Value, std::string_view>;

  template <class Value>
  static void append_value(std::string& out, const Value& value) {
    if constexpr (is_bytes<Value>) out.append(value);
    else if constexpr (std::is_same_v<Value, core::Timestamp>) append_number(out, core::to_unix_micros(value));
    else append_number(out, static_cast<std::int64_t>(value));
  }
  static void append_number(std::string& out, std::int64_t number);
  /// Of the element from `start` on, in the four bytes before it.
  static void store_length(std::string& out, std::size_t start);
  std::string& begin_array(bool of_bytes, std::size_t count);

  std::vector<pg::Value> values_;
};

/// Reads the columns of one row from left to right. A braced list evaluates its elements in that order.
class Fields {
 public:
  Fields(const pg::Rows& rows, int row) : rows_(rows), row_(row) {}
  std::int64_t number() { return rows_.integer(row_, column_++); }
  std::uint64_t offset() { return static_cast<std::uint64_t>(number()); }
  bool flag() { return number() != 0; }
  core::Timestamp time() { return core::from_unix_micros(number()); }
  std::string_view view() { return rows_.bytes(row_, column_++); }
  std::string bytes() { return std::string(view()); }
  /// Of a bigint[] without nulls.
  std::vector<std::int64_t> numbers();

 private:
  const pg::Rows& rows_;
  const int row_;
  int column_ = 0;
};

template <class Read>
auto read_rows(const pg::Rows& rows, Read read) {
  std::vector<std::invoke_result_t<Read, Fields&>> all;
  for (int i = 0; i < rows.size(); ++i) {
    Fields fields(rows, i);
    all.push_back(read(fields));
  }
  return all;
}

}  // namespace flexi::stores::journal
