// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/deferred_batches.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <memory>
#include <utility>

namespace flexi::pipeline {

namespace {

constexpr std::size_t kMaxDeferredBatches = 100'000, kMaxSpilledBytesInMemory = 64 << 20;

bool may_grow_to(const runtime::TemporaryFile& file, std::size_t bytes) {
  struct statfs disk{};
  if (::fstatfs(file.fd(), &disk) != 0) return false;
  if (disk.f_type == TMPFS_MAGIC && bytes > kMaxSpilledBytesInMemory) return false;
  return bytes <= disk.f_bavail * static_cast<std::size_t>(disk.f_bsize);
}

}  // namespace

void DeferredBatches::push(Item item) {
  records_ += item.content.batch->size();
  slots_.push_back({.item = std::move(item)});
}

bool DeferredBatches::spill_newest() {
  if (slots_.size() <= 1) return true;
  if (slots_.size() > kMaxDeferredBatches) return false;
  if (!file_) {
    auto created = runtime::TemporaryFile::create();
    if (!created) return false;
    file_ = std::move(created).value();
  }
  auto& slot = slots_.back();
  auto& [content, checkpoint] = slot.item;
  const auto bytes = std::string(content.batch->bytes()) + checkpoint;
  if (!may_grow_to(*file_, spilled_bytes_ + bytes.size())) return false;
  const auto written = ::pwrite(file_->fd(), bytes.data(), bytes.size(), static_cast<off_t>(file_end_));
  if (written != std::ssize(bytes)) return false;
  slot.offset = file_end_;
  slot.batch_bytes = content.batch->bytes().size();
  slot.bytes = bytes.size();
  file_end_ += bytes.size();
  spilled_bytes_ += bytes.size();
  content.batch.reset();
  checkpoint.clear();
  checkpoint.shrink_to_fit();
  return true;
}

core::Result<DeferredBatches::Item> DeferredBatches::pop() {
  auto& slot = slots_.front();
  if (file_ && !slot.item.content.batch) {
    std::string bytes(slot.bytes, '\0');
    const auto count = ::pread(file_->fd(), bytes.data(), bytes.size(), static_cast<off_t>(slot.offset));
    if (count != std::ssize(bytes))
      return core::unavailable("the temporary file with the rest of a snapshot cannot be read: check TMPDIR's disk");
    slot.item.checkpoint = bytes.substr(slot.batch_bytes);
    bytes.resize(slot.batch_bytes);
    FLEXI_TRY(auto batch, core::Batch::parse(std::move(bytes)));
    slot.item.content.batch = std::make_shared<core::Batch>(std::move(batch));
    const auto end = static_cast<off_t>(slot.offset + slot.bytes);
    const bool is_freed = ::fallocate(file_->fd(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, end) == 0;
    if (is_freed) spilled_bytes_ -= slot.bytes;
  }
  auto item = std::move(slot.item);
  slots_.pop_front();
  records_ -= item.content.batch->size();
  if (slots_.empty()) *this = {};
  return item;
}

}  // namespace flexi::pipeline
