// SPDX-License-Identifier: Apache-2.0
#include "tables/verify/sorter.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "core/bytes.hpp"

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::size_t kBlockBytes = 64 << 10, kMergeWidth = 32;

std::string temporary_folder() {
  const char* folder = std::getenv("TMPDIR");
  return folder && *folder ? folder : "/tmp";
}

core::Error spool_error() {
  const std::string reason = std::strerror(errno);
  return core::unavailable("a temporary file in " + temporary_folder() + " cannot be used: " + reason +
                           " (set TMPDIR to a writable folder with free space)");
}

}  // namespace

Result<void> Spool::add(std::string_view record) {
  core::append_sized(block_, record);
  return block_.size() < kBlockBytes ? core::ok() : write_block();
}

Result<void> Spool::write_block() {
  if (!file_) {
    auto path = temporary_folder() + "/flexiconnect-verify-XXXXXX";
    const int descriptor = ::mkstemp(path.data());
    if (descriptor < 0) return spool_error();
    ::unlink(path.c_str());
    file_.reset(::fdopen(descriptor, "w+"));
  }
  const auto size = block_.size();
  if (!file_ || std::fwrite(&size, sizeof size, 1, file_.get()) != 1 ||
      std::fwrite(block_.data(), 1, size, file_.get()) != size)
    return spool_error();
  block_.clear();
  return core::ok();
}

Result<void> Spool::rewind() {
  position_ = 0;
  if (!file_) return core::ok();
  FLEXI_TRY(std::exchange(is_reading_, true) ? core::ok() : write_block());
  block_.clear();
  if (std::fseek(file_.get(), 0, SEEK_SET) != 0) return spool_error();
  return core::ok();
}

Result<std::string_view> Spool::next() {
  if (file_ && position_ == block_.size()) {
    std::size_t size = 0;
    if (std::fread(&size, sizeof size, 1, file_.get()) != 1 && std::ferror(file_.get())) return spool_error();
    block_.resize(size);
    position_ = 0;
    if (std::fread(block_.data(), 1, size, file_.get()) != size) return spool_error();
  }
  core::ByteReader reader(std::string_view(block_).substr(position_));
  const auto record = reader.sized();
  position_ = block_.size() - reader.remaining();
  return record;
}

Result<void> Sorter::add(std::string_view record) {
  core::append_sized(unsorted_, record);
  if (unsorted_.size() < memory_bytes_) return core::ok();
  FLEXI_TRY(write_run());
  // Merging runs of equal size keeps the number of open files logarithmic.
  while (runs_.size() >= kMergeWidth && runs_[runs_.size() - kMergeWidth].merges == runs_.back().merges) {
    Run merged{.merges = runs_.back().merges + 1};
    FLEXI_TRY(start_merge(runs_.size() - kMergeWidth));
    for (;;) {
      FLEXI_TRY(const auto least, next());
      if (least.empty()) break;
      FLEXI_TRY(merged.records.add(least));
    }
    runs_.resize(runs_.size() - kMergeWidth);
    runs_.push_back(std::move(merged));
  }
  return core::ok();
}

Result<void> Sorter::write_run() {
  std::vector<std::string_view> records;
  for (core::ByteReader reader(unsorted_); reader.remaining() > 0;) records.push_back(reader.sized());
  std::stable_sort(records.begin(), records.end());
  auto& run = runs_.emplace_back();
  for (const auto record : records) {
    FLEXI_TRY(run.records.add(record));
  }
  unsorted_.clear();
  return core::ok();
}

Result<void> Sorter::sort() {
  FLEXI_TRY(write_run());
  return start_merge(0);
}

Result<void> Sorter::start_merge(std::size_t first_run) {
  for (auto i = first_run; i < runs_.size(); ++i) {
    FLEXI_TRY(runs_[i].records.rewind());
    FLEXI_TRY(advance(runs_[i]));
  }
  return core::ok();
}

Result<void> Sorter::advance(Run& run) {
  FLEXI_TRY(run.head, run.records.next());
  if (run.head.empty()) return core::ok();
  heap_.push_back(&run);
  std::push_heap(heap_.begin(), heap_.end(), is_later);
  return core::ok();
}

Result<std::string_view> Sorter::next() {
  FLEXI_TRY(current_ ? advance(*std::exchange(current_, nullptr)) : core::ok());
  if (heap_.empty()) return std::string_view();
  std::pop_heap(heap_.begin(), heap_.end(), is_later);
  current_ = heap_.back();
  heap_.pop_back();
  return current_->head;
}

}  // namespace flexi::tables
