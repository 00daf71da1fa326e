// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/chunk_feed.hpp"

#include <exception>
#include <new>
#include <utility>

#include "formats/parquet/table_layout.hpp"

namespace flexi::formats::parquet {

ChunkFeed::ChunkFeed(RowSpool& spool, std::vector<ColumnType> types)
    : spool_(spool), types_(std::move(types)), vectors_(types_.begin(), types_.end()) {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    auto outcome = convert_all(stop);
    const std::lock_guard lock(mutex_);
    outcome_ = std::move(outcome);
    changed_.notify_all();
  });
}

core::Result<void> ChunkFeed::register_with(const Session& session) {
  const duck::Owned<duck::TableFunction> function(duck::create_table_function());
  duck::table_function_set_name(function.get(), "spooled_rows");
  duck::table_function_set_extra_info(function.get(), this, nullptr);
  duck::table_function_set_bind(function.get(), on_bind);
  duck::table_function_set_init(function.get(), [](duck::CallInfo*) {});
  duck::table_function_set_function(function.get(), on_scan);
  if (duck::register_table_function(session.connection(), function.get()))
    return core::unavailable("DuckDB refuses a table function");
  return core::ok();
}

void ChunkFeed::on_bind(duck::CallInfo* call) {
  for (const auto& type : static_cast<ChunkFeed*>(duck::bind_get_extra_info(call))->types_)
    duck::bind_add_result_column(call, type.name.c_str(), duckdb_type_of(type).get());
}

void ChunkFeed::on_scan(duck::CallInfo* call, duck::Chunk* output) {
  auto& feed = *static_cast<ChunkFeed*>(duck::function_get_extra_info(call));
  std::unique_lock lock(feed.mutex_);
  feed.changed_.wait(lock, [&feed] { return !feed.ready_.empty() || feed.outcome_; });
  if (feed.outcome_ && feed.outcome_->has_error())
    return duck::function_set_error(call, feed.outcome_->error().message.c_str());
  if (feed.ready_.empty()) return duck::data_chunk_set_size(output, 0);
  const auto& next = feed.ready_.front();
  for (std::size_t i = 0; i < feed.types_.size(); ++i)
    duck::vector_reference_vector(duck::data_chunk_get_vector(output, i),
                                  duck::data_chunk_get_vector(next.chunk.get(), i));
  duck::data_chunk_set_size(output, next.rows);
  feed.ready_bytes_ -= next.bytes;
  feed.served_ = std::move(feed.ready_.front().chunk);
  feed.ready_.pop_front();
  feed.changed_.notify_all();
}

core::Result<void> ChunkFeed::convert_all(const std::stop_token& stop) try {
  std::vector<duck::Owned<duck::Type>> owned;
  std::vector<duck::Type*> types;
  for (const auto& type : types_) types.push_back(owned.emplace_back(duckdb_type_of(type)).get());
  while (!stop.stop_requested()) {
    Filled filled{.chunk = duck::Owned<duck::Chunk>(duck::create_data_chunk(types.data(), types.size()))};
    if (!filled.chunk) throw std::bad_alloc();
    FLEXI_TRY(fill(filled));
    if (filled.rows == 0) return core::ok();
    std::unique_lock lock(mutex_);
    ready_bytes_ += filled.bytes;
    ready_.push_back(std::move(filled));
    changed_.notify_all();
    changed_.wait(lock, stop, [this] { return ready_bytes_ < kRowGroupBytes; });
  }
  return core::cancelled("the file was abandoned");
} catch (const std::exception& exception) {
  return core::internal(exception.what());
}

core::Result<void> ChunkFeed::fill(Filled& filled) {
  constexpr std::size_t kChunkBytes = std::size_t{2} << 20;
  auto& [chunk, rows, bytes] = filled;
  for (std::size_t i = 0; i < vectors_.size(); ++i) vectors_[i].attach(duck::data_chunk_get_vector(chunk.get(), i));
  const auto capacity = duck::vector_size();
  for (; rows < capacity && bytes < kChunkBytes; ++rows) {
    FLEXI_TRY(const bool more, spool_.next(row_));
    if (!more) break;
    for (const auto& field : row_) {
      const auto& type = types_[field.column];
      const auto value = stored_value(field, type.kind);
      const auto* token = type.children.empty() || value.is == Token::Is::null ? &value : tokens_.parse(value.text);
      if (!token) return core::internal("a temporary file is damaged");
      bytes += vectors_[field.column].set(rows, *token);
    }
  }
  for (auto& vector : vectors_) {
    vector.end(rows);
    bytes += capacity * vector.row_bytes();
  }
  duck::data_chunk_set_size(chunk.get(), rows);
  return core::ok();
}

}  // namespace flexi::formats::parquet
