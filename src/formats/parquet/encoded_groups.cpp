// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/encoded_groups.hpp"

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "runtime/shared_arena.hpp"

namespace flexi::formats::parquet {

namespace {

/// A second one takes the memory of a group, and helps only if it has a core.
std::size_t max_encoders() {
  static const std::size_t kCount = std::thread::hardware_concurrency() > 2 ? 2 : 1;
  return kCount;
}

/// The right to encode a group. All files of the process share the limit, because it bounds their memory.
class EncoderSlot {
 public:
  EncoderSlot() {
    std::unique_lock lock(mutex_);
    freed_.wait(lock, [] { return used_ < max_encoders(); });
    ++used_;
  }
  EncoderSlot(const EncoderSlot&) = delete;
  ~EncoderSlot() {
    const std::lock_guard lock(mutex_);
    --used_;
    freed_.notify_one();
  }

 private:
  static inline std::mutex mutex_;
  static inline std::condition_variable freed_;
  static inline std::size_t used_ = 0;
};

}  // namespace

core::Result<void> EncodedGroups::compress(std::size_t number, std::unique_ptr<GroupEncoder> group) {
  const bool replaces = number < extents_.size();
  // An earlier version must not arrive after its extent is cleared.
  FLEXI_TRY(collect(replaces && extents_[number].size == 0 ? 0 : max_encoders() - 1));
  metadata_.resize(std::max(metadata_.size(), number + 1));
  extents_.resize(metadata_.size());
  file_.release(std::exchange(extents_[number], {}));
  auto work = [this, number, group = std::move(group), slot = std::make_unique<EncoderSlot>()]() mutable {
    const auto held = std::move(slot);  // the future keeps the captures
    runtime::use_shared_arena();
    return store(number, std::move(group));
  };
  pending_.push_back(std::async(std::launch::async, std::move(work)));
  return core::ok();
}

core::Result<EncodedGroups::Encoded> EncodedGroups::store(std::size_t number, std::unique_ptr<GroupEncoder> group) try {
  std::string pages;
  FLEXI_TRY(auto metadata, group->finish(codec_, pages));
  group.reset();
  FLEXI_TRY(const auto extent, file_.append(pages));
  return Encoded{.number = number, .metadata = std::move(metadata), .extent = extent};
} catch (const std::exception& exception) {
  return core::internal("a Parquet row group can't be encoded", exception.what());
}

core::Result<void> EncodedGroups::collect(std::size_t max_pending) {
  while (pending_.size() > max_pending) {
    auto oldest = std::move(pending_.front());
    pending_.pop_front();
    FLEXI_TRY(auto group, oldest.get());
    metadata_[group.number] = std::move(group.metadata);
    extents_[group.number] = group.extent;
  }
  return core::ok();
}

core::Result<void> EncodedGroups::write_file(const GroupTypes& types, std::span<const KeyValue> key_values,
                                             const ByteSink& sink) {
  constexpr std::size_t kPieceBytes = std::size_t{512} << 10;
  FLEXI_TRY(sink(kFileMagic));
  std::string piece;
  for (const auto& extent : extents_) {
    while (extent.size == 0) {
      FLEXI_TRY(collect(pending_.size() - 1));
    }
    for (std::size_t done = 0; done < extent.size; done += piece.size()) {
      FLEXI_TRY(file_.read({extent.offset + done, std::min(kPieceBytes, extent.size - done)}, piece));
      FLEXI_TRY(sink(piece));
    }
    file_.release(extent);
  }
  auto columns = *types;
  std::erase_if(columns, [](auto& column) { return column.kind == Kind::null; });
  return sink(encode_footer(columns, metadata_, codec_, key_values));
}

}  // namespace flexi::formats::parquet
