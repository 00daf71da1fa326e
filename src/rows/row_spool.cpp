// SPDX-License-Identifier: Apache-2.0
#include "rows/row_spool.hpp"

#include <lz4.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::rows {

using core::Result;

namespace {

/// `shop = "a", id = 7`, without the fields that the row lacks.
std::string key_text(const Row& row, const std::vector<std::string>& key) {
  RowParser parser;
  if (key.empty() || !parser.parse(row)) return {};
  std::string text;
  for (const auto& field : parser.members()) {
    if (std::ranges::find(key, field.name) == key.end()) continue;
    text.append(text.empty() ? "" : ", ").append(field.name).append(" = ");
    if (field.kind == runtime::JsonMember::Kind::scalar) text += field.text;
    else text += runtime::shown_value(field.text);
  }
  return text;
}

}  // namespace

struct RowSpool::Buffers {
  std::string stored;
  runtime::ByteBuffer plain;
  BatchReader reader;
};

void RowSpool::add(const Row& row) {
  if (!last_form_ || !last_form_->describes(row)) {
    const std::lock_guard lock(file_.forms_mutex);
    last_form_ = &*file_.forms.insert(RowForm::of(row)).first;
  }
  open_.add(*last_form_, row);
  open_texts_ += row.is_packed() ? 0 : 1;
}

void RowSpool::add(const Row& row, std::size_t text_bytes) {
  add(row);
  open_text_bytes_ += text_bytes;
}

Result<void> RowSpool::append(const Row& row) {
  constexpr std::size_t kBatchBytes = 256 << 10;
  add(row);
  return open_.bytes().size() < kBatchBytes ? core::ok() : flush();
}

Result<runtime::ExtentFile::Extent> RowSpool::compress(std::string_view bytes) {
  constexpr int kAcceleration = 8;
  if (bytes.size() > LZ4_MAX_INPUT_SIZE) return core::invalid_argument("a row has more than 2 GB");
  const int size = static_cast<int>(bytes.size()), room = LZ4_compressBound(size);
  runtime::ByteBuffer buffer;
  char* const compressed = buffer.room(static_cast<std::size_t>(room));
  const int stored = LZ4_compress_fast(bytes.data(), compressed, size, room, kAcceleration);
  return file_.extents.append({compressed, static_cast<std::size_t>(stored)});
}

Result<void> RowSpool::flush() {
  constexpr std::size_t kUsualPercent = 65;  // of a table's text, with LZ4
  const auto bytes = open_.bytes();
  if (open_.size() == 0) return core::ok();
  const bool compresses = file_.compresses && 100 * bytes.size() > kUsualPercent * open_text_bytes_;
  FLEXI_TRY(const auto extent, compresses ? compress(bytes) : file_.extents.append(bytes));
  count_json_rows(std::exchange(open_texts_, 0));
  open_text_bytes_ = 0;

  const std::lock_guard lock(mutex_);
  blocks_.push_back({extent, bytes.size(), open_.size(), compresses, rows_, open_.forms()});
  rows_ += open_.size();
  stored_bytes_ += extent.size;
  open_.clear();
  changed_.notify_all();
  return core::ok();
}

void RowSpool::take_rows_of(RowSpool& other) {
  const std::scoped_lock lock(mutex_, other.mutex_);
  for (auto& block : std::exchange(other.blocks_, {})) {
    block.first_row += rows_;
    blocks_.push_back(std::move(block));
  }
  rows_ += std::exchange(other.rows_, 0);
  stored_bytes_ += std::exchange(other.stored_bytes_, 0);
  changed_.notify_all();
}

Result<std::span<const Row>> RowSpool::read(const Block& block, Buffers& buffers) const {
  FLEXI_TRY(file_.extents.read(block.extent, buffers.stored));
  if (!block.is_compressed) {
    buffers.stored.append(kRowPadding, '\0');
    return buffers.reader.read({buffers.stored.data(), block.bytes}, block.forms, block.rows, block.first_row);
  }
  char* const plain = buffers.plain.room(block.bytes + kRowPadding);
  const int size = static_cast<int>(block.bytes);
  if (LZ4_decompress_safe(buffers.stored.data(), plain, static_cast<int>(buffers.stored.size()), size) != size)
    return core::unavailable("a temporary file in " + runtime::temporary_folder() + " is damaged");
  return buffers.reader.read({plain, block.bytes}, block.forms, block.rows, block.first_row);
}

void RowSpool::hold() {
  const std::lock_guard lock(mutex_);
  if (!first_held_) first_held_ = blocks_.size();
}

Result<void> RowSpool::release(const Rewrite& rewrite) {
  if (!first_held_) return core::ok();
  FLEXI_TRY(rewrite ? rewrite_from(*first_held_, rewrite) : core::ok());
  const std::lock_guard lock(mutex_);
  first_held_.reset();
  changed_.notify_all();
  return core::ok();
}

Result<void> RowSpool::rewrite_from(std::size_t first_block, const Rewrite& rewrite) {
  if (first_block == blocks_.size()) return core::ok();
  std::unique_lock lock(mutex_);
  const std::vector<Block> old(blocks_.begin() + static_cast<std::ptrdiff_t>(first_block), blocks_.end());
  blocks_.resize(first_block);
  rows_ = old.front().first_row;
  lock.unlock();
  for (Buffers buffers; const auto& block : old) {
    FLEXI_TRY(const auto batch, read(block, buffers));
    file_.extents.release(block.extent);
    for (const auto& row : batch)
      if (const auto rewritten = rewrite(row)) add(*rewritten);
    FLEXI_TRY(flush());
  }
  return core::ok();
}

Result<void> RowSpool::for_each_row(const VisitRow& visit) const {
  for (Buffers buffers; const auto& block : blocks_) {
    FLEXI_TRY(const auto batch, read(block, buffers));
    for (const auto& row : batch) {
      FLEXI_TRY(visit(row));
    }
  }
  return core::ok();
}

Result<void> RowSpool::drain(const VisitRow& visit) {
  const auto blocks = blocks_;
  clear();
  for (Buffers buffers; const auto& block : blocks) {
    FLEXI_TRY(const auto batch, read(block, buffers));
    file_.extents.release(block.extent);
    for (const auto& row : batch) {
      FLEXI_TRY(visit(row));
    }
  }
  return core::ok();
}

void RowSpool::clear() {
  const std::lock_guard lock(mutex_);
  open_.clear();
  blocks_.clear();
  rows_ = 0;
}

void RowSpool::close(Result<void> outcome, SampleRow sample) {
  const std::lock_guard lock(mutex_);
  open_ = {};
  outcome_.emplace(std::move(outcome));
  sample_ = std::move(sample);
  changed_.notify_all();
}

std::int64_t RowSpool::size() const {
  const std::lock_guard lock(mutex_);
  return static_cast<std::int64_t>(rows_);
}

std::size_t RowSpool::stored_bytes() const {
  const std::lock_guard lock(mutex_);
  return stored_bytes_;
}

bool RowSpool::is_replay_behind() const {
  constexpr std::size_t kEnoughBlocks = 8;
  const std::lock_guard lock(mutex_);
  return replayed_ && blocks_.size() > *replayed_ + kEnoughBlocks;
}

std::optional<core::Error> RowSpool::failure() const {
  const std::lock_guard lock(mutex_);
  return outcome_ && outcome_->has_error() ? std::optional(outcome_->error()) : std::nullopt;
}

std::string RowSpool::place_of(const core::Location& location, std::uint64_t number) const {
  if (location.line == 0)
    return "row " + std::to_string(number + 1) +
           (location.file.empty() ? "" : " (in " + std::string(location.file) + ")");
  const auto file = location.file.empty() ? path_ : std::string(location.file);
  return (file.empty() ? "line " : file + ":") + std::to_string(location.line);
}

std::string RowSpool::locate(std::uint64_t number) const {
  const std::lock_guard lock(mutex_);
  if (number >= rows_) return "the header";
  const auto& block = *std::prev(std::ranges::upper_bound(blocks_, number, {}, &Block::first_row));
  Buffers buffers;
  const auto batch = read(block, buffers);
  if (!batch) return place_of({}, number);
  const auto& row = batch.value()[number - block.first_row];
  const auto key = row.location.line == 0 ? key_text(row, key_) : "";
  return place_of(row.location, number) + (key.empty() ? "" : " (" + key + ")");
}

Result<std::int64_t> RowSpool::wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return outcome_.has_value(); });
  if (outcome_->has_error()) return outcome_->error();
  return static_cast<std::int64_t>(rows_);
}

bool RowSpool::wait_for_rows(std::uint64_t count, std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  const bool is_in_time = changed_.wait_for(lock, timeout, [&] { return outcome_.has_value() || rows_ >= count; });
  return is_in_time && !outcome_;
}

Result<std::optional<RowSpool::Block>> RowSpool::find_block(std::size_t index, bool& is_end) {
  std::unique_lock lock(mutex_);
  // The last block waits for the outcome, so that a short input is judged before anything is done with it.
  const auto is_ready = [&] { return outcome_.has_value() || index + 1 < first_held_.value_or(blocks_.size()); };
  const bool has_waited_enough = changed_.wait_for(lock, std::chrono::milliseconds(500), is_ready);
  if (outcome_ && outcome_->has_error()) return outcome_->error();
  is_end = outcome_ && index >= blocks_.size();
  return has_waited_enough && !is_end ? std::optional(blocks_[index]) : std::nullopt;
}

Result<void> RowSpool::visit_first(const VisitRows& visit) {
  for (bool is_end = false; !is_end;) {
    FLEXI_TRY(const auto block, find_block(0, is_end));
    if (!block) continue;
    Buffers buffers;
    FLEXI_TRY(const auto batch, read(*block, buffers));
    return visit(batch);
  }
  if (sample_.value.empty()) return core::ok();
  const auto sample = sample_.row();
  return visit({&sample, 1});
}

Result<void> RowSpool::replay(const VisitRows& visit) {
  auto outcome = replay_blocks(visit);
  const std::lock_guard lock(mutex_);
  replayed_.reset();
  return outcome;
}

Result<void> RowSpool::replay_blocks(const VisitRows& visit) {
  Buffers buffers;
  for (std::size_t index = 0;;) {
    std::unique_lock lock(mutex_);
    replayed_ = index;
    lock.unlock();
    bool is_end = false;
    FLEXI_TRY(const auto block, find_block(index, is_end));
    if (is_end) return core::ok();
    FLEXI_TRY(const auto batch, block ? read(*block, buffers) : std::span<const Row>());
    FLEXI_TRY(visit(batch));
    if (block) ++index;
  }
}

}  // namespace flexi::rows
