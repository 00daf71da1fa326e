// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/row_scanner.hpp"

#include <algorithm>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// Values keep all their digits, and unsorted rows come in the same order each time.
constexpr const char* kScanSettings = R"(
SET LOCAL DateStyle = ISO; SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = hex;
SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0;
SET LOCAL statement_timeout = 0; SET LOCAL application_name = )";

std::string as_subquery(const std::string& query) {
  return "(" + query.substr(0, query.find_last_not_of("; \t\r\n") + 1) + "\n)";
}

std::string as_utc_text(const std::string& column) {
  return "CASE WHEN isfinite(" + column + ") AND " + column + " >= '0001-01-01 00:00Z' THEN (" + column +
         " AT TIME ZONE 'UTC')::text || '+00' ELSE " + column + "::text END";
}

/// Of what the server prints for a number, all but NaN, the infinities and -0.
bool is_json_as_printed(std::string_view number) { return !number.empty() && number.back() <= '9' && number != "-0"; }

void add_value(rows::RowWriter& writer, const TupleCell& cell, ValueType type) {
  if (cell.kind != TupleCell::Kind::text) {
    writer.add_null();
  } else if (type.kind == ValueType::Kind::text && !type.is_array) {
    writer.add_text(cell.text);
  } else if (type.kind == ValueType::Kind::number && !type.is_array && is_json_as_printed(cell.text)) {
    writer.add_scalar(cell.text);
  } else {
    append_json_value(writer.begin_value(), cell.text, type);
    writer.end_value();
  }
}

}  // namespace

RowScanner::RowScanner(const TableAddress& address, Table table, const std::string& query)
    : address_(address), table_(std::move(table)), from_(query.empty() ? address.table : as_subquery(query)) {}

std::string RowScanner::common_settings() { return kScanSettings + quoted_literal(kApplicationName); }

/// The results of a view or a query may depend on the session's time zone.
std::string RowScanner::own_settings() const {
  return table_.stores_rows() ? "SET LOCAL TimeZone = 'UTC'; SET LOCAL IntervalStyle = iso_8601"
                              : "SET LOCAL IntervalStyle = postgres";
}

Result<void> RowScanner::begin() {
  // Not REPEATABLE READ: its snapshot would precede the locks, and see no rows in a table that was being rewritten.
  FLEXI_TRY(run("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY;" + common_settings() + "; " + own_settings()));
  return describe();
}

Result<void> RowScanner::describe() {
  if (auto refreshed = schema_.refresh(*table_.connection, from_, address_); !refreshed)
    return explain(std::move(refreshed).error());
  if (schema().columns.empty()) return core::invalid_argument(address_.name + ": the query has no columns");
  writer_.reset();
  return core::ok();
}

Result<void> RowScanner::end() {
  FLEXI_TRY(run("ROLLBACK"));
  return core::ok();
}

Result<pg::Rows> RowScanner::run(const std::string& sql) {
  auto rows = table_.connection->run(sql, kSilence);
  if (!rows) return explain(std::move(rows).error());
  return rows;
}

Result<void> RowScanner::scan(const std::string& condition, const Order& order, std::size_t limit,
                              const std::function<void()>& on_row) {
  std::vector<std::string> selected;
  for (const auto& column : schema().columns) {
    const auto name = "t." + pg::quoted_name(column.name);
    selected.push_back(column.type == rows::Type::timestamptz && !column.is_array && !table_.stores_rows()
                           ? as_utc_text(name)
                           : name);
  }
  selected.insert(selected.end(), order.begin(), order.end());
  const auto sql = "COPY (SELECT " + list(selected) + " FROM " + from_ + " AS t WHERE " + condition +
                   (order.empty() ? "" : " ORDER BY " + list(order)) +
                   (limit == 0 ? "" : " LIMIT " + std::to_string(limit)) + ") TO STDOUT" + epilogue_;
  const auto on_line = [&](std::string_view line) {
    line_ = line;
    split_copy_line(line, cells_, unescaped_);
    on_row();
  };
  if (auto copied = table_.connection->copy_out(sql, on_line, kSilence); !copied)
    return explain(std::move(copied).error());
  return core::ok();
}

Result<void> RowScanner::resume(tables::ScanPosition& position, std::string condition, const Order& order,
                                const std::function<void()>& on_row) {
  auto values = position.last;
  for (auto& value : values) value = quoted_literal(value);
  if (!values.empty())
    condition += " AND (" + list(std::span(order).first(values.size())) + (position.is_complete ? ") > (" : ") >= (") +
                 list(values) + ")";
  std::uint64_t equal_rows = 0;
  return scan(condition, order, 0, [&] {
    if (position.advance(equal_rows, std::span(cells_).last(order.size()), &TupleCell::text)) on_row();
  });
}

std::uint64_t RowScanner::row_hash() const { return runtime::murmur64(line_); }

void RowScanner::add_row(core::Intake& intake, tables::ScanPosition& position) {
  if (intake.stopping()) return;
  if (!writer_) writer_ = rows::RowWriter::of(schema().columns, &rows::Column::name, rows::encoding_for(intake));
  writer_->begin_row();
  for (std::size_t i = 0; const auto type : schema_.value_types()) add_value(*writer_, cells_[i++], type);
  json_nulls_.clear();
  for (const auto i : schema_.json_columns()) json_nulls_ += runtime::trimmed(cells_[i].text) == "null" ? '1' : '0';
  ++position.rows;
  const auto dedup_key = intake.needs_dedup_keys() ? "scan " + std::to_string(position.rows) : "";
  const core::Origin origin{.partition = "scan",
                            .sequence = position.rows,
                            .dedup_key = dedup_key,
                            .schema = schema_.text(json_nulls_),
                            .names = writer_->names()};
  if (!intake.add({.value = writer_->end_row()}, origin)) push(intake, position);
}

RowScanner::Order RowScanner::key_order() const {
  Order order;
  for (const auto& name : schema().key) order.push_back("t." + pg::quoted_name(name));
  return order;
}

std::string RowScanner::list(std::span<const std::string> items) {
  std::string text;
  for (const auto& item : items) text.append(text.empty() ? "" : ", ").append(item);
  return text;
}

core::Error RowScanner::explain(core::Error error) const {
  const auto kind = table_.connection->state().substr(0, 2);
  const bool is_transient = kind.empty() || kind == "08" || kind == "40" || kind == "53" || kind == "57" ||
                            kind == "58" || kind == "72" || table_.connection->state() == "55P03";
  if (is_transient) return about(address_, std::move(error));
  // An unknown table, column or function says nothing against the form of the query.
  const auto state = table_.connection->state();
  const bool is_unknown_name = state == "42P01" || state == "42703" || state == "42883";
  return core::invalid_argument(
      address_.name + ": " + error.detail +
      (address_.table.empty() && !is_unknown_name
           ? " (query must be one SELECT that only reads; in an address, write & as %26, and % as %25)"
           : ""));
}

}  // namespace flexi::connectors::postgres
