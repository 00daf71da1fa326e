// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/row_matcher.hpp"

#include <cstring>
#include <string>
#include <utility>

namespace flexi::tables {

using core::Result;

void RowMatcher::add_stored(std::uint64_t hash, std::uint64_t id) {
  if (queue_.size() + unmatched_.size() >= window_) empty_window();
  queue_.push_back({hash, id});
}

void RowMatcher::add_unmatched(Entry stored) {
  if (!unmatched_.emplace(stored.hash, stored.id).second) repeated_.push_back(stored.id);
}

void RowMatcher::pass_over(std::size_t count) {
  for (; count > 0; --count) {
    add_unmatched(queue_.front());
    queue_.pop_front();
  }
}

bool RowMatcher::take_match(std::uint64_t hash) {
  constexpr std::size_t kSearchedRows = 8, kMissesOfOtherOrder = 4;
  for (std::size_t i = 0; i < std::min(queue_.size(), kSearchedRows); ++i) {
    if (queue_[i].hash != hash) continue;
    pass_over(i);
    queue_.pop_front();
    return true;
  }
  if (misses_ >= kMissesOfOtherOrder) pass_over(queue_.size());
  return unmatched_.erase(hash) > 0;
}

bool RowMatcher::add_source(std::uint64_t hash) {
  const bool is_matched = take_match(hash);
  misses_ = is_matched ? 0 : misses_ + 1;
  if (is_matched) ++matched_;
  else set_aside(source_, {hash, is_changed_.size()});
  is_changed_.push_back(!is_matched);
  return is_matched;
}

void RowMatcher::empty_window() {
  for (const auto stored : queue_) set_aside(stored_, stored);
  queue_.clear();
  for (const auto& [hash, id] : unmatched_) set_aside(stored_, {hash, id});
  unmatched_.clear();
}

void RowMatcher::set_aside(Partitions& partitions, Entry entry) {
  constexpr std::size_t kEntriesPerExtent = 512;
  auto& [recent, spilled] = partitions[entry.hash % kPartitions];
  recent.push_back(entry);
  if (recent.size() < kEntriesPerExtent) return;
  const auto extent = file_.append({reinterpret_cast<const char*>(recent.data()), recent.size() * sizeof(Entry)});
  if (extent) spilled.push_back(extent.value());
  else written_ = extent.error();
  recent.clear();
}

Result<void> RowMatcher::for_each(const Partition& partition, const std::function<void(Entry)>& visit) const {
  std::string bytes;
  for (const auto extent : partition.spilled) {
    FLEXI_TRY(file_.read(extent, bytes));
    for (std::size_t at = 0; at < bytes.size(); at += sizeof(Entry)) {
      Entry entry{};
      std::memcpy(&entry, &bytes[at], sizeof entry);
      visit(entry);
    }
  }
  for (const auto entry : partition.recent) visit(entry);
  return core::ok();
}

Result<std::vector<bool>> RowMatcher::finish(const std::function<Result<void>(std::uint64_t)>& visit) {
  empty_window();
  if (!written_) return written_.error();
  const auto match = [this](Entry source) {
    if (unmatched_.erase(source.hash) == 0) return;
    is_changed_[source.id] = false;
    ++matched_;
  };
  for (std::size_t partition = 0; partition < kPartitions; ++partition) {
    unmatched_ = decltype(unmatched_)();
    FLEXI_TRY(for_each(stored_[partition], std::bind_front(&RowMatcher::add_unmatched, this)));
    FLEXI_TRY(for_each(source_[partition], match));
    for (const auto& [hash, id] : unmatched_) {
      FLEXI_TRY(visit(id));
    }
  }
  for (const auto id : repeated_) {
    FLEXI_TRY(visit(id));
  }
  return std::move(is_changed_);
}

}  // namespace flexi::tables
