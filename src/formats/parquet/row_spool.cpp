// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/row_spool.hpp"

#include <unistd.h>

#include <utility>

namespace flexi::formats::parquet {

namespace {

constexpr std::size_t kSpoolBlockBytes = std::size_t{64} << 10;
/// Flags beside Token::Is.
constexpr unsigned kHasCell = 8, kCellDiffers = 16;

}  // namespace

core::Result<void> RowSpool::append(const std::vector<Field>& row) {
  core::append_varint(open_block_, row.size());
  for (const auto& [column, value, cell] : row) {
    const bool differs = cell && *cell != value.text;
    core::append_varint(open_block_, column);
    core::append_varint(open_block_,
                        static_cast<unsigned>(value.is) | (cell ? kHasCell : 0) | (differs ? kCellDiffers : 0));
    core::append_sized(open_block_, value.text);
    if (differs) core::append_sized(open_block_, *cell);
  }
  if (open_block_.size() < kSpoolBlockBytes) return core::ok();
  if (!file_) {
    FLEXI_TRY(file_, TemporaryFile::create());
  }
  FLEXI_TRY(file_->append(open_block_));
  block_sizes_.push_back(open_block_.size());
  open_block_.clear();
  return core::ok();
}

core::Result<bool> RowSpool::read_block() {
  if (blocks_read_ == block_sizes_.size()) {
    read_block_ = std::exchange(open_block_, {});
  } else {
    read_block_.resize(block_sizes_[blocks_read_++]);
    if (::pread(file_->fd(), read_block_.data(), read_block_.size(), read_offset_) != std::ssize(read_block_))
      return core::unavailable("a temporary file can't be read");
    read_offset_ += std::ssize(read_block_);
  }
  unread_ = core::ByteReader(read_block_);
  return !read_block_.empty();
}

core::Result<bool> RowSpool::next(std::vector<Field>& row) {
  if (unread_.remaining() == 0) {
    FLEXI_TRY(const bool more, read_block());
    if (!more) return false;
  }
  row.resize(unread_.varint());
  for (auto& [column, value, cell] : row) {
    column = unread_.varint();
    const auto flags = unread_.varint();
    value.is = static_cast<Token::Is>(flags % kHasCell);
    value.text = unread_.sized();
    if (flags & kHasCell) cell = flags & kCellDiffers ? unread_.sized() : value.text;
    else cell.reset();
  }
  return true;
}

}  // namespace flexi::formats::parquet
