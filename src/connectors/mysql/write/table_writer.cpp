// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/table_writer.hpp"

#include <algorithm>

#include "tables/write/key_advice.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

std::vector<std::string> names_of_columns(const TableWriter::Columns& columns) {
  std::vector<std::string> names;
  for (const auto* column : columns) names.push_back(column->name);
  return names;
}

std::string as_utf8_bytes(const std::string& sql) { return "CAST(CONVERT(" + sql + " USING utf8mb4) AS BINARY)"; }

core::Error key_not_unique(const Table& table, const std::vector<std::string>& key) {
  const auto alter = "ALTER TABLE " + quoted_name(table.name);
  const auto columns = "(" + quoted_names(key) + ")";
  const bool overlaps_primary_key = std::ranges::find_first_of(key, table.key) != key.end();
  const auto replace = overlaps_primary_key ? alter + " DROP PRIMARY KEY, ADD PRIMARY KEY " + columns : "";
  return core::not_found("the key is not unique. " +
                         tables::missing_key_advice(alter + " ADD UNIQUE " + columns, replace));
}

}  // namespace

Result<void> TableWriter::set_key(const Columns& key, OnKey on_key) {
  if (key == key_ && on_key == on_key_) return core::ok();
  if (const auto names = names_of_columns(key); !key.empty() && !table_.is_unique(names) && names != table_.key)
    return key_not_unique(table_, names);
  FLEXI_TRY(flush());
  key_ = key;
  on_key_ = on_key;
  return core::ok();
}

bool TableWriter::needs_exact_match(const Column& column) const {
  if (column.collation.empty()) return false;
  const auto* source = source_ && !key_.empty() ? source_->find(column.name) : nullptr;
  return !source || !source->native_type.ends_with(" COLLATE " + column.collation);
}

std::string TableWriter::condition_of(const LiteralRow& row, const Columns& columns) const {
  std::string sql;
  for (const auto* column : columns) {
    const auto name = quoted_name(column->name), value = std::string(row.value_of(column));
    if (!sql.empty()) sql += " AND ";
    if (value == "NULL") sql.append(name).append(" <=> NULL");
    else if (column->family != Family::json) sql.append(name).append(" = ").append(value);
    else if (session_.connection().is_mariadb())
      sql.append("json_equals(").append(name).append(", ").append(value).append(")");
    else sql.append(name).append(" = CAST(").append(value).append(" AS JSON)");
    if (column->family == Family::text && needs_exact_match(*column))
      sql.append(" AND ").append(as_utf8_bytes(name)).append(" <=> ").append(value);
  }
  return sql;
}

/// ON DUPLICATE KEY UPDATE acts on any unique index, and by the column's collation. An overflow fails the statement if
/// it has found another key.
std::string TableWriter::conflict_clause() const {
  if (on_key_ == OnKey::fail) return {};
  const bool has_alias = !session_.connection().is_mariadb() && session_.connection().server_version() >= 80019;
  const auto stored = [this](const Column* column) {
    return quoted_name(table_.name) + "." + quoted_name(column->name);
  };
  const auto given = [has_alias](const Column* column) {
    return has_alias ? "flexiconnect_row." + quoted_name(column->name) : "VALUES(" + quoted_name(column->name) + ")";
  };
  std::string same = "true";
  for (const auto* each : key_)
    same += " AND " + (needs_exact_match(*each) ? as_utf8_bytes(stored(each)) + " <=> " + as_utf8_bytes(given(each))
                                                : stored(each) + " <=> " + given(each));
  const auto* first = key_.front();
  auto sql = std::string(has_alias ? " AS flexiconnect_row" : "") + " ON DUPLICATE KEY UPDATE " + stored(first) +
             " = IF(18446744073709551615 + IF(" + same + ", 0, 1), " + given(first) + ", " + stored(first) + ")";
  for (const auto* column : columns_)
    if (on_key_ == OnKey::update && column != first) sql += ", " + stored(column) + " = " + given(column);
  return sql;
}

Result<std::size_t> TableWriter::key_hash(const LiteralRow& row) const {
  std::size_t hash = 0;
  for (const auto* column : key_) {
    const auto value = row.value_of(column);
    if (value.empty() || value == "NULL")
      return core::invalid_argument("the row has no value for the key " + quoted_name(column->name));
    hash = 31 * hash + std::hash<std::string_view>()(value);
  }
  return hash;
}

std::string TableWriter::insert_head() const {
  return "INSERT INTO " + quoted_name(table_.name) + " (" + quoted_names(names_of_columns(columns_)) + ") VALUES ";
}

Result<void> TableWriter::start_insert(const Columns& columns) {
  FLEXI_TRY(insert_.empty() && !bulk_ ? core::ok() : flush());
  if (columns != columns_) run_rows_ = 0;
  columns_ = columns;
  insert_ += insert_head();
  return core::ok();
}

Result<void> TableWriter::start_bulk() {
  // The server would not know how many numbers to reserve, and leave a gap after each command.
  const auto is_numbered = [this](const Column& column) {
    return column.is_auto_increment && std::ranges::count(columns_, &column) == 0;
  };
  if (std::ranges::any_of(table_.columns, is_numbered)) return flush_if_full();
  FLEXI_TRY(flush());
  auto sql = insert_head() + "(?";
  for (std::size_t i = 1; i < columns_.size(); ++i) sql += ",?";
  FLEXI_TRY(const auto statement, session_.prepare_bulk(table_.name, sql + ")" + conflict_clause()));
  if (statement) bulk_.emplace(*statement, columns_);
  // Rows that keep interrupting the run must not keep costing round trips.
  rows_before_bulk_ = statement ? 2 * rows_before_bulk_ : 0;
  return core::ok();
}

Result<void> TableWriter::send_bulk() {
  if (!bulk_ || bulk_->rows() == 0) return core::ok();
  // An upsert does not count a row that it leaves as it is.
  const auto required_rows = on_key_ == OnKey::fail ? bulk_->rows() : 0;
  FLEXI_TRY(session_.write_bulk(table_.name, *bulk_, on_key_ == OnKey::skip ? bulk_->rows() : 0, required_rows));
  bulk_->start_next();
  return core::ok();
}

Result<void> TableWriter::write(const LiteralRow& row) {
  FLEXI_TRY(const auto hash, key_hash(row));
  if (bulk_ && row.columns == columns_) {
    const bool is_added = bulk_->add(row);
    if (is_added) return bulk_->is_full() ? send_bulk() : core::ok();
  }
  FLEXI_TRY(insert_.empty() || row.columns != columns_ ? start_insert(row.columns) : core::ok());
  if (on_key_ == OnKey::update) inserted_keys_.insert(hash);
  invalid_enums_ += row.invalid_enums;
  insert_.append(inserted_rows_++ == 0 ? "(" : ",(").append(row.values, 0, row.values.size() - 1).push_back(')');
  ++run_rows_;
  return run_rows_ == rows_before_bulk_ ? start_bulk() : flush_if_full();
}

Result<void> TableWriter::write_partial(const LiteralRow& row) {
  FLEXI_TRY(flush());
  const auto condition = condition_of(row, key_);
  FLEXI_TRY(const bool exists, session_.has_rows(table_.name, condition));
  if (!exists) return write(row);
  std::string list;
  for (const auto* column : row.columns)
    list.append(list.empty() ? "" : ", ").append(quoted_name(column->name)).append(" = ").append(row.value_of(column));
  return session_.write(table_.name, "UPDATE " + quoted_name(table_.name) + " SET " + list + " WHERE " + condition);
}

Result<void> TableWriter::remove(const LiteralRow& row) {
  FLEXI_TRY(const auto hash, key_hash(row));
  FLEXI_TRY(inserted_keys_.contains(hash) ? flush() : core::ok());
  delete_ +=
      (delete_.empty() ? "DELETE FROM " + quoted_name(table_.name) + " WHERE " : " OR ") + condition_of(row, key_);
  return flush_if_full();
}

Result<bool> TableWriter::remove_one(const LiteralRow& row) {
  FLEXI_TRY(flush());
  FLEXI_TRY(session_.write(table_.name,
                           "DELETE FROM " + quoted_name(table_.name) + " WHERE " + condition_of(row, row.columns) +
                               " LIMIT 1",
                           1));
  FLEXI_TRY(session_.finish_write());
  return session_.take_skipped_rows() == 0;
}

std::string TableWriter::sample_query(const LiteralRow& row) const {
  return "SELECT " + quoted_names(names_of_columns(row.columns)) + " FROM " + quoted_name(table_.name) + " WHERE " +
         condition_of(row, key_);
}

Result<void> TableWriter::flush_if_full() {
  // The server evaluates a DELETE's whole condition for each row.
  constexpr std::size_t kInsertBytes = 128 << 10, kDeleteBytes = 4 << 10;
  return insert_.size() > kInsertBytes || delete_.size() > kDeleteBytes ? flush() : core::ok();
}

Result<void> TableWriter::flush() {
  FLEXI_TRY(send_bulk());
  bulk_.reset();
  FLEXI_TRY(delete_.empty() ? core::ok() : session_.write(table_.name, delete_));
  if (!insert_.empty()) {
    insert_ += conflict_clause();
    const auto rows = on_key_ == OnKey::skip ? inserted_rows_ : 0;
    FLEXI_TRY(invalid_enums_ == 0 ? session_.write(table_.name, insert_, rows)
                                  : session_.write_invalid_enums(table_.name, insert_, rows, invalid_enums_));
  }
  delete_.clear();
  insert_.clear();
  inserted_keys_.clear();
  inserted_rows_ = invalid_enums_ = 0;
  return core::ok();
}

}  // namespace flexi::connectors::mysql
