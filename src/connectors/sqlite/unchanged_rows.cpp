// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/unchanged_rows.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "connectors/sqlite/cell_encoder.hpp"
#include "connectors/sqlite/row_block.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/sync/row_matcher.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr const char* kRowIdName = "_rowid_";

class HashedValues final : public tables::UnchangedRows {
 public:
  HashedValues(Session& session, Table table, tables::Staging staging, const WriteOptions& options)
      : session_(session), table_(std::move(table)), staging_(std::move(staging)), encoder_(options) {}

  /// The first row decides the columns.
  Result<bool> begin(const tables::Row& first) override {
    for (const auto& cell : first.cells) {
      fields_.push_back(cell.column);
      names_.push_back(cell.column->name);
    }
    return !fields_.empty();
  }

  Result<void> observe(const tables::Row& row) override {
    while (!has_scanned_all_ && tables::RowMatcher::is_scan_behind(stored_rows_, source_rows_)) {
      FLEXI_TRY(scan_part());
    }
    ++source_rows_;
    const bool is_encoded = encode(row);
    if (is_encoded) matcher_.add_source(hash());
    else matcher_.add_changed();
    return core::ok();
  }

  /// No connection needs to be kept alive.
  bool is_reading() const override { return true; }

  Result<std::vector<bool>> find_changed() override {
    while (!has_scanned_all_) {
      FLEXI_TRY(scan_part());
    }
    const auto select_keys = "SELECT " + quoted_names(staging_.key) + " FROM " + quoted_name(table_.name);
    FLEXI_TRY(session_.execute("DROP TABLE IF EXISTS temp." + others() + "; CREATE TEMP TABLE " + others() + " AS " +
                               select_keys + " LIMIT 0"));
    const auto insert = "INSERT INTO " + others() + " " + select_keys + " WHERE " + kRowIdName + " = ?";
    return matcher_.finish([&](std::uint64_t id) -> Result<void> {
      FLEXI_TRY(session_.run(insert, {integer_value(static_cast<std::int64_t>(id))}));
      return core::ok();
    });
  }

  bool has_skipped_rows() const override { return matcher_.matched_count() > 0; }
  std::int64_t stored_rows() const override { return stored_rows_; }

  /// Nobody else can have written the table. Its primary key may be NULL, and would then not find its row.
  Result<std::optional<std::string>> list_other_rows(const tables::Names& written) override {
    const auto is_hashed = [this](const std::string& name) { return tables::has_name(names_, name); };
    if (!std::ranges::all_of(written, is_hashed)) return std::optional<std::string>();
    const auto key = "(" + quoted_names(staging_.key) + ")";
    FLEXI_TRY(const bool has_null_key, has_rows(session_, others(), "(" + key + " = " + key + ") IS NULL"));
    if (has_null_key) return std::optional<std::string>();
    FLEXI_TRY(session_.execute("CREATE INDEX " + others() + "_key ON " + others() + " " + key));
    return std::optional(others());
  }

 private:
  std::string others() const { return staging_.name + "_others"; }
  std::uint64_t hash() const { return runtime::murmur64(bytes_.view(), seed_); }

  /// In parts, because a statement that outlives its session would keep the file locked.
  Result<void> scan_part() {
    constexpr std::int64_t kRowsPerPart = 4'096;
    const auto select = std::string("SELECT ") + kRowIdName + ", " + quoted_names(names_) + " FROM " +
                        quoted_name(table_.name) + " WHERE " + kRowIdName + " > ? ORDER BY 1";
    FLEXI_TRY(auto statement, session_.prepare(select, {last_id_}));
    for (std::int64_t count = 0; count < kRowsPerPart; ++count) {
      FLEXI_TRY(const bool has_row, statement.step());
      has_scanned_all_ = !has_row;
      if (has_scanned_all_) break;
      add_stored(statement.row());
    }
    return core::ok();
  }

  void add_stored(std::span<const Value> id_and_values) {
    last_id_ = id_and_values.front();
    bytes_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) append(i, id_and_values[i + 1]);
    matcher_.add_stored(hash(), static_cast<std::uint64_t>(last_id_.integer));
    ++stored_rows_;
  }

  /// @return false: it has other columns, or a value that does not fit
  bool encode(const tables::Row& row) {
    if (!std::ranges::equal(row.cells, fields_, {}, &tables::Row::Cell::column)) return false;
    encoder_.begin_row();
    bytes_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const auto value = encoder_.encode(row.cells[i], row, column_of(i));
      if (!value) return false;
      append(i, value.value());
    }
    return true;
  }

  const Column& column_of(std::size_t field) const { return table_.columns[fields_[field]->index]; }

  /// The same bytes for the values of a field that its column holds alike.
  void append(std::size_t field, Value value) {
    constexpr double kExactIntegers = 0x1p53;
    const bool is_whole = value.storage == Value::Class::real && value.real == std::trunc(value.real) &&
                          std::abs(value.real) < kExactIntegers;
    if (is_whole && column_of(field).affinity != Affinity::none)
      value = integer_value(static_cast<std::int64_t>(value.real));
    // Of the stamp, it only matters whether it is NULL.
    if (value.storage != Value::Class::null && names_[field] == staging_.stamp_column) value = text_value({});
    append_to_block(bytes_, {&value, 1});
  }

  Session& session_;
  const Table table_;
  const tables::Staging staging_;
  CellEncoder encoder_;
  std::vector<const tables::TargetColumn*> fields_;
  tables::Names names_;  ///< of the fields
  Value last_id_ = real_value(-HUGE_VAL);
  bool has_scanned_all_ = false;
  std::int64_t stored_rows_ = 0, source_rows_ = 0;
  tables::RowMatcher matcher_;
  const std::uint64_t seed_ = std::random_device()();
  runtime::ByteBuffer bytes_;  ///< of the current row
};

}  // namespace

std::unique_ptr<tables::UnchangedRows> make_unchanged_rows(Session& session, Table table, tables::Staging staging,
                                                           const WriteOptions& options) {
  if (table.find(kRowIdName) || !table.sql.starts_with("CREATE TABLE")) return nullptr;
  const auto select_ids = session.prepare(std::string("SELECT ") + kRowIdName + " FROM " + quoted_name(table.name));
  if (!select_ids) return nullptr;
  return std::make_unique<HashedValues>(session, std::move(table), std::move(staging), options);
}

}  // namespace flexi::connectors::sqlite
