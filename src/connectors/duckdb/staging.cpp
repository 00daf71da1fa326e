// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/staging.hpp"

#include <algorithm>
#include <array>
#include <cstring>

#include "formats/parquet/vector_writer.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

constexpr std::size_t kChunkRows = 2'048;  ///< DuckDB's vector size

}  // namespace

/// One column, as a chunk of its own for each kChunkRows rows.
class StagedRows::Values {
 public:
  explicit Values(const rows::DataType& type) : type_(parquet::duckdb_type_of(type)), writer_(type) {}

  std::size_t count() const { return count_; }
  bool has(std::size_t row) const {
    return row / kChunkRows < parts_.size() && parts_[row / kChunkRows].has[row % kChunkRows];
  }

  /// Rows do not decrease, and each keeps its first value.
  [[gnu::always_inline]] void set(std::size_t row, const Cell& cell, parquet::JsonTokens& parser) {
    if (row >= capacity_) [[unlikely]]
      extend_to(row);
    const auto at = row % kChunkRows;
    auto& has = parts_.back().has[at];
    if (has) [[unlikely]]
      return;
    has = true;
    ++count_;
    if (cell.form == Cell::Form::bits) writer_.set_bits(at, cell.bits);
    else if (cell.form == Cell::Form::bytes) writer_.set_bytes(at, cell.text);
    else if (cell.form == Cell::Form::nested) writer_.set(at, *parser.parse(cell.text));
  }

  /// No value may follow.
  void end(std::size_t row_count) {
    extend_to(row_count - 1);
    end_part((row_count - 1) % kChunkRows + 1);
  }

  duck::Vector* vector_at(std::size_t row) const {
    return duck::data_chunk_get_vector(parts_[row / kChunkRows].chunk.get(), duck::Index{0});
  }

 private:
  struct Part {
    duck::Owned<duck::Chunk> chunk;
    std::array<bool, kChunkRows> has{};
  };

  [[gnu::noinline]] void extend_to(std::size_t row) {
    while (parts_.size() <= row / kChunkRows) {
      if (!parts_.empty()) end_part(kChunkRows);
      auto* type = type_.get();
      parts_.push_back({.chunk = duck::Owned<duck::Chunk>(duck::create_data_chunk(&type, duck::Index{1}))});
      writer_.attach(vector_at((parts_.size() - 1) * kChunkRows));
    }
    capacity_ = parts_.size() * kChunkRows;
  }

  void end_part(std::size_t row_count) {
    writer_.end(row_count);
    duck::data_chunk_set_size(parts_.back().chunk.get(), row_count);
  }

  const duck::Owned<duck::Type> type_;
  parquet::VectorWriter writer_;
  std::vector<Part> parts_;
  std::size_t count_ = 0, capacity_ = 0;
};

StagedRows::StagedRows(const Table& table, parquet::JsonTokens& parser)
    : table_(table), parser_(parser), values_(table.columns.size()) {}

StagedRows::~StagedRows() = default;

bool StagedRows::is_full() const {
  // An appender would divide more rows among several statements.
  constexpr std::size_t kMaxRows = 65'536, kMaxCells = 1 << 19, kMaxTextBytes = 16 << 20;
  if (text_bytes_ >= kMaxTextBytes) return true;
  return size() % kChunkRows == 0 && (size() >= kMaxRows || size() * used_.size() >= kMaxCells);
}

bool StagedRows::is_worth_sending() const {
  constexpr std::size_t kMinCells = 1 << 16;
  return size() % kChunkRows == 0 && size() * used_.size() >= kMinCells;
}

void StagedRows::add(std::span<const Cell> cells) {
  const auto row = size();
  for (const auto& cell : cells) {
    auto& values = values_[cell.column];
    if (!values) [[unlikely]] {
      values = std::make_unique<Values>(table_.columns[cell.column].type);
      used_.push_back(cell.column);
    }
    values->set(row, cell, parser_);
    text_bytes_ += cell.text.size();
  }
  positions_.push_back(static_cast<std::int64_t>(row));
}

void StagedRows::replace(std::size_t row, std::span<const Cell> cells) {
  add(cells);
  positions_.back() = positions_[row];
  drop(row);
}

void StagedRows::drop(std::size_t row) {
  positions_[row] = -1;
  has_gaps_ = true;
}

bool StagedRows::is_covered(std::size_t row, std::span<const Cell> cells) const {
  const auto is_in_row = [&](std::size_t column) { return values_[column] && values_[column]->has(row); };
  return std::ranges::count_if(cells, is_in_row, &Cell::column) == std::ranges::count_if(used_, is_in_row);
}

void StagedRows::clear() {
  for (const auto column : used_) values_[column].reset();
  used_.clear();
  positions_.clear();
  has_gaps_ = false;
  text_bytes_ = 0;
}

bool StagedRows::is_sometimes_absent(std::size_t column) const { return values_[column]->count() < size(); }

std::string StagedRows::value_sql(std::size_t column, const std::string& otherwise) const {
  if (otherwise.empty() || !is_sometimes_absent(column)) return value_sql(column);
  const auto typed = [&](const std::string& value) {
    return "CAST((" + value + ") AS " + table_.columns[column].declared + ")";
  };
  return "CASE WHEN s.has" + std::to_string(column) + " THEN " + typed(value_sql(column)) + " ELSE " +
         typed(otherwise) + " END";
}

StagedRows::Layout StagedRows::layout_of(std::span<const std::size_t> marked) const {
  Layout layout{.has_positions = has_gaps_};
  for (const auto column : used_) {
    layout.names.push_back("c" + std::to_string(column));
    layout.types.push_back(table_.columns[column].type);
  }
  for (const auto column : marked) {
    if (!is_sometimes_absent(column)) continue;
    layout.flagged.push_back(column);
    layout.names.push_back("has" + std::to_string(column));
    layout.types.push_back({.kind = rows::Kind::boolean});
  }
  if (!layout.has_positions) return layout;
  layout.names.emplace_back("place");
  layout.types.push_back({.kind = rows::Kind::int64});
  return layout;
}

Result<void> StagedRows::send(Session& session, const std::string& statement, std::span<const std::size_t> marked) {
  FLEXI_TRY(session.finish_background());
  FLEXI_TRY(end_columns(session));
  auto sent = append(session.connection(), statement, layout_of(marked));
  if (!sent) return session.explain(std::move(sent).error());
  return core::ok();
}

Result<void> StagedRows::send_in_background(Session& session, const std::string& statement,
                                            std::span<const std::size_t> marked) {
  FLEXI_TRY(end_columns(session));
  const auto layout = layout_of(marked);
  const auto rows = std::make_shared<StagedRows>(table_, parser_);
  rows->values_.swap(values_);
  rows->used_.swap(used_);
  rows->positions_.swap(positions_);
  rows->has_gaps_ = has_gaps_;
  clear();
  return session.run_in_background([rows, statement, layout](duck::Connection* connection) {
    auto sent = rows->append(connection, statement, layout);
    if (!sent) sent.error().code = tables::kUnknownRow;
    return sent;
  });
}

Result<void> StagedRows::end_columns(Session& session) {
  for (const auto column : used_) values_[column]->end(size());
  const auto bytes = text_bytes_ + size() * used_.size() * sizeof(std::int64_t);
  return session.count_appended({.rows = size(), .columns = used_.size(), .bytes = bytes});
}

Result<void> StagedRows::load(Session& session, std::span<const std::size_t> marked) {
  const auto layout = layout_of(marked);
  std::string definitions;
  for (std::size_t i = 0; i < layout.names.size(); ++i)
    definitions += (i == 0 ? "" : ", ") + layout.names[i] + " " + sql_type(layout.types[i]);
  FLEXI_TRY(session.execute(std::string("CREATE OR REPLACE TEMP TABLE ") + kTable + " (" + definitions + ")"));
  return send(session, std::string("INSERT INTO ") + kTable + " SELECT * FROM", marked);
}

Result<void> StagedRows::append(duck::Connection* connection, const std::string& statement, const Layout& layout) {
  constexpr const char* kAppended = "flexiconnect_appended";
  std::vector<duck::Owned<duck::Type>> owned_types;
  std::vector<duck::Type*> types;
  std::vector<const char*> names;
  for (const auto& type : layout.types) types.push_back(owned_types.emplace_back(parquet::duckdb_type_of(type)).get());
  for (const auto& name : layout.names) names.push_back(name.c_str());
  const auto sql = statement + " " + kAppended + (has_gaps_ ? " s WHERE s.place >= 0 ORDER BY s.place" : " s");

  duck::Appender* appender = nullptr;
  const bool has_failed = duck::appender_create_query(connection, sql.c_str(), types.size(), types.data(), kAppended,
                                                      names.data(), &appender);
  const duck::Owned<duck::Appender> owned(appender);
  if (has_failed) return take_error(appender);
  const duck::Owned<duck::Chunk> chunk(duck::create_data_chunk(types.data(), types.size()));
  for (std::size_t row = 0; row < size(); row += kChunkRows) {
    fill_chunk(chunk.get(), row, layout);
    if (duck::append_data_chunk(appender, chunk.get())) return take_error(appender);
  }
  if (duck::appender_flush(appender)) return take_error(appender);
  return core::ok();
}

void StagedRows::fill_chunk(duck::Chunk* chunk, std::size_t first_row, const Layout& layout) {
  const auto count = std::min(size() - first_row, kChunkRows);
  duck::Index index = 0;
  const auto next_vector = [&] { return duck::data_chunk_get_vector(chunk, index++); };
  for (const auto column : used_) duck::vector_reference_vector(next_vector(), values_[column]->vector_at(first_row));
  for (const auto column : layout.flagged) {
    auto* flags = static_cast<bool*>(duck::vector_get_data(next_vector()));
    for (std::size_t i = 0; i < count; ++i) flags[i] = values_[column]->has(first_row + i);
  }
  if (layout.has_positions)
    std::memcpy(duck::vector_get_data(next_vector()), &positions_[first_row], count * sizeof(std::int64_t));
  duck::data_chunk_set_size(chunk, count);
}

}  // namespace flexi::connectors::duckdb
