// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/stored_rows.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/duckdb/cell_encoder.hpp"
#include "formats/parquet/vector_reader.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

/// The same bytes for equal values of one column, whether they are stored or encoded.
class ValueBytes {
 public:
  void clear() { bytes_.clear(); }
  void add_null() { bytes_.push_back('n'); }
  void add(std::string_view value) {
    bytes_.push_back('v');
    bytes_.append_bits(static_cast<std::uint32_t>(value.size()));
    bytes_.append(value);
  }
  /// @param size how many of its low bytes a vector has
  void add_bits(parquet::Wide bits, std::size_t size) {
    bytes_.push_back('v');
    bytes_.append_bits(bits);
    bytes_.truncate(bytes_.size() - sizeof bits + size);
  }
  std::string_view view() const { return bytes_.view(); }

 private:
  runtime::ByteBuffer bytes_;
};

class StoredVectors final : public tables::StoredRows {
 public:
  StoredVectors(Session& session, Table table, tables::Staging staging, bool may_round)
      : session_(session), table_(std::move(table)), staging_(std::move(staging)), may_round_(may_round) {}

  Result<bool> begin_scan(const tables::Key& columns, Visit visit) override {
    const auto hides_row_id = [](const Column& column) { return runtime::in_lower_case(column.name) == "rowid"; };
    if (std::ranges::any_of(table_.columns, hides_row_id)) return false;
    std::string selected = "rowid";
    for (const auto* target : columns) {
      const auto& column = table_.columns[target->index];
      if (column.is_cast || !column.type.children.empty()) return false;
      fields_.push_back({CellEncoder(column, may_round_, parser_), parquet::VectorReader(column.type),
                         column.type.value_bytes(), column.name == staging_.stamp_column});
      selected += ", " + quoted_name(column.name);
    }
    visit_ = std::move(visit);
    FLEXI_TRY(scan_, session_.begin_stream("SELECT " + selected + " FROM " + table_.name.sql()));
    return true;
  }

  bool is_scanning() const override { return scan_.has_value(); }

  Result<void> scan_part() override {
    FLEXI_TRY(const auto chunk, session_.fetch(*scan_));
    if (!chunk) {
      scan_.reset();
      return core::ok();
    }
    auto* const id_vector = duck::data_chunk_get_vector(chunk.get(), duck::Index{0});
    const auto* const ids = static_cast<const std::uint64_t*>(duck::vector_get_data(id_vector));
    for (duck::Index index = 1; auto& field : fields_)
      field.stored.attach(duck::data_chunk_get_vector(chunk.get(), index++));
    const auto count = duck::data_chunk_get_size(chunk.get());
    for (duck::Index row = 0; row < count; ++row) {
      read_stored(row);
      visit_(ids[row], row_.view());
    }
    return core::ok();
  }

  std::optional<std::string_view> encode(const tables::Row& row) override {
    row_.clear();
    Cell cell;
    for (auto given = row.cells.begin(); const auto& field : fields_) {
      if (!field.encoder.encode(given->value, cell)) return std::nullopt;
      ++given;
      if (cell.form == Cell::Form::null) row_.add_null();
      else if (field.is_stamp) row_.add({});
      else if (cell.form == Cell::Form::bytes) row_.add(cell.text);
      else row_.add_bits(cell.bits, field.value_bytes);
    }
    return row_.view();
  }

  Result<void> begin_list() override { return session_.execute("CREATE TEMP TABLE " + row_ids() + " (id BIGINT)"); }

  Result<void> add_to_list(std::span<const std::uint64_t> ids) override {
    tables::Names numbers;
    for (const auto id : ids) numbers.push_back(std::to_string(id));
    return session_.execute("INSERT INTO " + row_ids() + " SELECT unnest('[" + tables::comma_separated(numbers) +
                            "]'::BIGINT[])");
  }

  /// Nobody else can have written the table.
  Result<std::optional<std::string>> end_list() override {
    const auto others = staging_.name + "_others";
    FLEXI_TRY(session_.execute("CREATE TEMP TABLE " + others + " AS SELECT " +
                               runtime::joined(staging_.key, quoted_name) + " FROM " + table_.name.sql() +
                               " WHERE rowid IN (FROM " + row_ids() + ")"));
    return std::optional(others);
  }

 private:
  struct Field {
    CellEncoder encoder;
    parquet::VectorReader stored;
    std::size_t value_bytes;  ///< 0: it has strings
    bool is_stamp;
  };

  std::string row_ids() const { return staging_.name + "_row_ids"; }

  /// Into `row_`.
  void read_stored(duck::Index row) {
    row_.clear();
    for (const auto& field : fields_) {
      if (field.stored.is_null(row)) row_.add_null();
      else if (field.is_stamp) row_.add({});
      else if (field.value_bytes == 0) row_.add(field.stored.text(row));
      else row_.add_bits(field.stored.integer(row), field.value_bytes);
    }
  }

  Session& session_;
  const Table table_;
  const tables::Staging staging_;
  const bool may_round_;
  parquet::JsonTokens parser_;
  std::vector<Field> fields_;
  std::optional<Session::Stream> scan_;  ///< none: it has ended
  Visit visit_;
  ValueBytes row_;
};

}  // namespace

std::unique_ptr<tables::StoredRows> make_stored_rows(Session& session, Table table, tables::Staging staging,
                                                     bool may_round) {
  return std::make_unique<StoredVectors>(session, std::move(table), std::move(staging), may_round);
}

}  // namespace flexi::connectors::duckdb
