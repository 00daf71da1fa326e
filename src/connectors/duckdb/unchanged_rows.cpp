// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/unchanged_rows.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "connectors/duckdb/cell_encoder.hpp"
#include "formats/parquet/vector_reader.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/sync/row_matcher.hpp"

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
  std::uint64_t hash() const { return runtime::murmur64(bytes_.view(), seed_); }

 private:
  const std::uint64_t seed_ = std::random_device()();
  runtime::ByteBuffer bytes_;
};

class HashedVectors final : public tables::UnchangedRows {
 public:
  HashedVectors(Session& session, Table table, tables::Staging staging, bool may_round)
      : session_(session), table_(std::move(table)), staging_(std::move(staging)), may_round_(may_round) {}

  /// The first row decides the columns.
  Result<bool> begin(const tables::Row& first) override {
    const auto hides_row_id = [](const Column& column) { return runtime::in_lower_case(column.name) == "rowid"; };
    if (std::ranges::any_of(table_.columns, hides_row_id)) return false;
    std::string selected = "rowid";
    for (const auto& cell : first.cells) {
      const auto& column = table_.columns[cell.column->index];
      if (column.is_cast || !column.type.children.empty()) return false;
      fields_.push_back({cell.column, column.name, CellEncoder(column, may_round_, parser_),
                         parquet::VectorReader(column.type), column.type.value_bytes(),
                         column.name == staging_.stamp_column});
      selected += ", " + quoted_name(column.name);
    }
    FLEXI_TRY(scan_, session_.begin_stream("SELECT " + selected + " FROM " + table_.name.sql()));
    return true;
  }

  Result<void> observe(const tables::Row& row) override {
    while (scan_ && tables::RowMatcher::is_scan_behind(stored_rows_, source_rows_)) {
      FLEXI_TRY(scan_chunk());
    }
    ++source_rows_;
    const bool is_encoded = encode(row);
    if (is_encoded) matcher_.add_source(row_.hash());
    else matcher_.add_changed();
    return core::ok();
  }

  /// No connection needs to be kept alive.
  bool is_reading() const override { return true; }

  Result<std::vector<bool>> find_changed() override {
    while (scan_) {
      FLEXI_TRY(scan_chunk());
    }
    FLEXI_TRY(session_.execute("CREATE TEMP TABLE " + row_ids() + " (id BIGINT)"));
    FLEXI_TRY(auto is_changed, matcher_.finish(std::bind_front(&HashedVectors::add_other_row, this)));
    FLEXI_TRY(store_other_rows());
    return is_changed;
  }

  bool has_skipped_rows() const override { return matcher_.matched_count() > 0; }
  std::int64_t stored_rows() const override { return stored_rows_; }

  /// Nobody else can have written the table.
  Result<std::optional<std::string>> list_other_rows(const tables::Names& written) override {
    const auto is_hashed = [this](auto& name) { return std::ranges::count(fields_, name, &Field::name) > 0; };
    if (!std::ranges::all_of(written, is_hashed)) return std::optional<std::string>();
    const auto others = staging_.name + "_others";
    FLEXI_TRY(session_.execute("CREATE TEMP TABLE " + others + " AS SELECT " + joined(staging_.key, quoted_name) +
                               " FROM " + table_.name.sql() + " WHERE rowid IN (FROM " + row_ids() + ")"));
    return std::optional(others);
  }

 private:
  struct Field {
    const tables::TargetColumn* column;
    std::string name;
    CellEncoder encoder;
    parquet::VectorReader stored;
    std::size_t value_bytes;  ///< 0: it has strings
    bool is_stamp;            ///< it only matters whether it is NULL
  };

  std::string row_ids() const { return staging_.name + "_row_ids"; }

  Result<void> scan_chunk() {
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
      matcher_.add_stored(row_.hash(), ids[row]);
    }
    stored_rows_ += static_cast<std::int64_t>(count);
    return core::ok();
  }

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

  /// Likewise.
  /// @return false: it has other columns, or a value that does not fit
  bool encode(const tables::Row& row) {
    if (row.cells.size() != fields_.size()) return false;
    row_.clear();
    Cell cell;
    for (auto given = row.cells.begin(); const auto& field : fields_) {
      if (given->column != field.column || !field.encoder.encode(given->value, cell)) return false;
      ++given;
      if (cell.form == Cell::Form::null) row_.add_null();
      else if (field.is_stamp) row_.add({});
      else if (cell.form == Cell::Form::bytes) row_.add(cell.text);
      else row_.add_bits(cell.bits, field.value_bytes);
    }
    return true;
  }

  Result<void> add_other_row(std::uint64_t id) {
    constexpr std::size_t kMaxListBytes = 1 << 20;
    if (!ids_.empty()) ids_ += ',';
    ids_ += std::to_string(id);
    return ids_.size() < kMaxListBytes ? core::ok() : store_other_rows();
  }

  Result<void> store_other_rows() {
    return session_.execute("INSERT INTO " + row_ids() + " SELECT unnest('[" + std::exchange(ids_, {}) +
                            "]'::BIGINT[])");
  }

  Session& session_;
  const Table table_;
  const tables::Staging staging_;
  const bool may_round_;
  parquet::JsonTokens parser_;
  std::vector<Field> fields_;
  std::optional<Session::Stream> scan_;  ///< none: it has ended
  std::int64_t stored_rows_ = 0, source_rows_ = 0;
  tables::RowMatcher matcher_;
  ValueBytes row_;
  std::string ids_;  ///< of other rows that have not been stored
};

}  // namespace

std::unique_ptr<tables::UnchangedRows> make_unchanged_rows(Session& session, Table table, tables::Staging staging,
                                                           bool may_round) {
  return std::make_unique<HashedVectors>(session, std::move(table), std::move(staging), may_round);
}

}  // namespace flexi::connectors::duckdb
