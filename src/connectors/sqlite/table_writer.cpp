// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/table_writer.hpp"

#include <algorithm>

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

std::string column_list(const TableWriter::Columns& columns) {
  std::vector<std::string> names;
  for (const auto* column : columns) names.push_back(column->name);
  return quoted_names(names);
}

}  // namespace

Result<void> TableWriter::check_unique(const Columns& key) {
  if (key == unique_key_) return core::ok();
  const auto name = quoted_name(table_.name), list = column_list(key);
  const auto trial = session_.prepare("INSERT INTO " + name + " (" + quoted_name(key.front()->name) +
                                      ") VALUES (0) ON CONFLICT (" + list + ") DO NOTHING");
  if (!trial && !trial.error().message.starts_with("ON CONFLICT")) return trial.error();
  if (!trial)
    return core::not_found("the table has no unique index on the key. To fix it: CREATE UNIQUE INDEX " +
                           quoted_name(table_.name + "_" + key.back()->name + "_key") + " ON " + name + " (" + list +
                           ")");
  unique_key_ = key;
  return core::ok();
}

void TableWriter::begin_row() {
  columns_.clear();
  values_.clear();
}

std::size_t TableWriter::index_of(const Column* column) const {
  return static_cast<std::size_t>(std::ranges::find(columns_, column) - columns_.begin());
}

bool TableWriter::has(const Column& column) const { return index_of(&column) < columns_.size(); }

void TableWriter::set(const Column& column, const Value& value) {
  columns_.push_back(&column);
  values_.push_back(value);
}

std::string TableWriter::condition(const Columns& compared) const {
  std::string parameters, exact;
  for (const auto* column : compared) {
    const auto parameter = (parameters.empty() ? "?" : ", ?") + std::to_string(index_of(column) + 1);
    parameters += parameter;
    exact += parameter + " COLLATE BINARY";
  }
  const auto row = "(" + column_list(compared) + ") IS (";
  return " WHERE " + row + parameters + (is_mirror_ ? ") AND " + row + exact + ")" : ")");
}

Result<void> TableWriter::prepare(const Columns& key) {
  if (columns_.empty()) return core::invalid_argument("the row has no values");
  for (const auto* column : key)
    if (!has(*column) || values_[index_of(column)].storage == Value::Class::null)
      return core::invalid_argument("column " + quoted_name(column->name) + ": the key has no value");
  if (columns_ == prepared_columns_ && (key.empty() || key == prepared_key_)) return core::ok();
  FLEXI_TRY(key.empty() ? core::ok() : check_unique(key));
  std::string parameters, assignments;
  for (int number = 0; const auto* column : columns_) {
    parameters += ++number == 1 ? "?" : ", ?";
    if (std::ranges::count(key, column) == 0 || key.size() == columns_.size())
      assignments += (assignments.empty() ? "" : ", ") + quoted_name(column->name) + " = ?" + std::to_string(number);
  }
  const std::string policy = is_mirror_ ? "OR ABORT " : "", name = quoted_name(table_.name);
  insert_ = "INSERT " + policy + "INTO " + name + " (" + column_list(columns_) + ") VALUES (" + parameters + ")";
  update_ = "UPDATE " + policy + name + " SET " + assignments + condition(key);
  prepared_columns_ = columns_;
  prepared_key_ = key;
  return core::ok();
}

Result<void> TableWriter::insert() {
  FLEXI_TRY(prepare({}));
  FLEXI_TRY(session_.run(insert_, values_));
  return core::ok();
}

Result<void> TableWriter::insert(QueuedInserts& queue) {
  FLEXI_TRY(prepare({}));
  return queue.add(insert_, values_);
}

/// Unlike ON CONFLICT, this updates a row although the message lacks a NOT NULL column.
Result<void> TableWriter::upsert(const Columns& key) {
  FLEXI_TRY(prepare(key));
  FLEXI_TRY(session_.run(update_, values_));
  return session_.changed_rows() > 0 ? core::ok() : insert();
}

Result<std::int64_t> TableWriter::run_on_key(const std::string& verb, const Columns& key) {
  FLEXI_TRY(prepare(key));
  std::size_t used = 0;
  for (const auto* column : key) used = std::max(used, index_of(column) + 1);
  return session_.run(verb + " FROM " + quoted_name(table_.name) + condition(key), std::span(values_).first(used));
}

Result<bool> TableWriter::contains(const Columns& key) {
  FLEXI_TRY(const auto found, run_on_key("SELECT 1", key));
  return found != 0;
}

Result<void> TableWriter::remove(const Columns& key) {
  FLEXI_TRY(run_on_key("DELETE", key));
  return core::ok();
}

Result<bool> TableWriter::remove_one() {
  const auto name = quoted_name(table_.name);
  for (const std::string rowid : {"_rowid_", "rowid", "oid"}) {
    if (table_.find(rowid)) continue;
    FLEXI_TRY(session_.run("DELETE FROM " + name + " WHERE " + rowid + " = (SELECT " + rowid + " FROM " + name +
                               condition(columns_) + " LIMIT 1)",
                           values_));
    return session_.changed_rows() > 0;
  }
  return core::not_found("its columns hide the row id: give the source table a primary key");
}

Result<std::string> TableWriter::sample_query(const Columns& key) {
  std::string literals;
  for (const auto* column : key) {
    FLEXI_TRY(const auto quoted, session_.texts("SELECT quote(?)", {values_.at(index_of(column))}));
    literals.append(literals.empty() ? "" : ", ").append(quoted.at(0));
  }
  return "SELECT " + column_list(columns_) + " FROM " + quoted_name(table_.name) + " WHERE (" + column_list(key) +
         ") = (" + literals + ")";
}

}  // namespace flexi::connectors::sqlite
