// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/stored_rows.hpp"

#include <cmath>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "connectors/sqlite/cell_encoder.hpp"
#include "connectors/sqlite/row_block.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr const char* kRowIdName = "_rowid_";

class StoredValues final : public tables::StoredRows {
 public:
  StoredValues(Session& session, Table table, tables::Staging staging, const WriteOptions& options)
      : session_(session), table_(std::move(table)), staging_(std::move(staging)), encoder_(options) {}

  Result<bool> begin_scan(const tables::Key& columns, Visit visit) override {
    fields_ = columns;
    for (const auto* column : columns) names_.push_back(column->name);
    visit_ = std::move(visit);
    return true;
  }

  bool is_scanning() const override { return is_scanning_; }

  Result<void> scan_part() override {
    FLEXI_TRY(visit_part());
    return session_.end_read();
  }

  /// Each part has a statement of its own, because one that outlives its session would keep the file locked.
  Result<void> visit_part() {
    constexpr std::int64_t kRowsPerPart = 4'096;
    const auto select = std::string("SELECT ") + kRowIdName + ", " + quoted_names(names_) + " FROM " +
                        quoted_name(table_.name) + " WHERE " + kRowIdName + " > ? ORDER BY 1";
    FLEXI_TRY(auto statement, session_.prepare(select, {last_id_}));
    for (std::int64_t count = 0; count < kRowsPerPart; ++count) {
      FLEXI_TRY(is_scanning_, statement.step());
      if (!is_scanning_) break;
      visit_row(statement.row());
    }
    return core::ok();
  }

  std::optional<std::string_view> encode(const tables::Row& row) override {
    encoder_.begin_row();
    bytes_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const auto value = encoder_.encode(row.cells[i], row, column_of(i));
      if (!value) return std::nullopt;
      append(i, value.value());
    }
    return bytes_.view();
  }

  Result<void> begin_list() override {
    return session_.execute("DROP TABLE IF EXISTS temp." + others() + "; CREATE TEMP TABLE " + others() + " AS " +
                            select_keys() + " LIMIT 0");
  }

  Result<void> add_to_list(std::span<const std::uint64_t> ids) override {
    const auto insert = "INSERT INTO " + others() + " " + select_keys() + " WHERE " + kRowIdName + " = ?";
    for (const auto id : ids) {
      FLEXI_TRY(session_.run(insert, {integer_value(static_cast<std::int64_t>(id))}));
    }
    return core::ok();
  }

  /// Session::lock() finds other writers. The primary key may be NULL, and would then not find its row.
  Result<std::optional<std::string>> end_list() override {
    const auto key = "(" + quoted_names(staging_.key) + ")";
    FLEXI_TRY(const bool has_null_key, has_rows(session_, others(), "(" + key + " = " + key + ") IS NULL"));
    if (has_null_key) return std::optional<std::string>();
    FLEXI_TRY(session_.execute("CREATE INDEX " + others() + "_key ON " + others() + " " + key));
    return std::optional(others());
  }

 private:
  std::string others() const { return staging_.name + "_others"; }
  std::string select_keys() const {
    return "SELECT " + quoted_names(staging_.key) + " FROM " + quoted_name(table_.name);
  }

  void visit_row(std::span<const Value> id_and_values) {
    last_id_ = id_and_values.front();
    bytes_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) append(i, id_and_values[i + 1]);
    visit_(static_cast<std::uint64_t>(last_id_.integer), bytes_.view());
  }

  const Column& column_of(std::size_t field) const { return table_.columns[fields_[field]->index]; }

  /// The same bytes for the values of a field that its column holds alike.
  void append(std::size_t field, Value value) {
    constexpr double kExactIntegers = 0x1p53;
    const bool is_whole = value.storage == Value::Class::real && value.real == std::trunc(value.real) &&
                          std::abs(value.real) < kExactIntegers;
    if (is_whole && column_of(field).affinity != Affinity::none)
      value = integer_value(static_cast<std::int64_t>(value.real));
    if (value.storage != Value::Class::null && names_[field] == staging_.stamp_column) value = text_value({});
    append_to_block(bytes_, {&value, 1});
  }

  Session& session_;
  const Table table_;
  const tables::Staging staging_;
  CellEncoder encoder_;
  tables::Key fields_;
  tables::Names names_;  ///< of the fields
  Value last_id_ = real_value(-HUGE_VAL);
  bool is_scanning_ = true;
  Visit visit_;
  runtime::ByteBuffer bytes_;  ///< of the current row
};

}  // namespace

std::unique_ptr<tables::StoredRows> make_stored_rows(Session& session, Table table, tables::Staging staging,
                                                     const WriteOptions& options) {
  if (table.find(kRowIdName) || !table.sql.starts_with("CREATE TABLE")) return nullptr;
  const auto select_ids = session.prepare(std::string("SELECT ") + kRowIdName + " FROM " + quoted_name(table.name));
  if (!select_ids) return nullptr;
  return std::make_unique<StoredValues>(session, std::move(table), std::move(staging), options);
}

}  // namespace flexi::connectors::sqlite
