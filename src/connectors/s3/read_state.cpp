// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/read_state.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/bytes.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::s3 {

ReadState ReadState::decode(std::string_view bytes) {
  ReadState state;
  core::ByteReader reader(bytes);
  if (reader.bytes(2) != "s1") return state;
  state.horizon_ = static_cast<std::int64_t>(reader.varint());
  state.forgotten_ = reader.varint();
  while (reader.remaining() > 0) {
    auto& mark = state.marks_.try_emplace(state.marks_.end(), reader.varint())->second;
    mark.modified = static_cast<std::int64_t>(reader.varint());
    if (const auto number = reader.varint(); number > 0) mark.position = number - 1;
  }
  return state;
}

std::string ReadState::encode() const {
  std::string out = "s1";
  core::append_varint(out, static_cast<std::uint64_t>(horizon_));
  core::append_varint(out, forgotten_);
  for (const auto& [fingerprint, mark] : marks_)
    for (const auto number : {fingerprint, static_cast<std::uint64_t>(mark.modified), mark.position ? *mark.position + 1 : 0}) core::append_varint(out, number);
  return out;
}

std::string ReadState::describe() const {
  const auto count = forgotten_ + static_cast<std::uint64_t>(std::ranges::count_if(marks_, [](auto& entry) { return !entry.second.position; }));
  if (count == 0) return marks_.empty() ? "the beginning" : "in the first object";
  return "after " + std::to_string(count) + (count == 1 ? " object" : " objects");
}

std::uint64_t ReadState::fingerprint(const ListedObject& object) { return runtime::murmur64(object.key, runtime::murmur64(object.etag, object.bytes)); }

bool ReadState::observe(const ListedObject& object) {
  if (const auto found = marks_.find(fingerprint(object)); found != marks_.end()) {
    found->second.modified = object.modified;
    found->second.is_listed = true;
    return found->second.position.has_value();
  }
  if (horizon_ == 0 || object.modified >= horizon_) return true;
  ++listed_forgotten_;
  return false;
}

std::uint64_t ReadState::end_listing() {
  for (auto entry = marks_.begin(); entry != marks_.end();) {
    const bool is_gone = !std::exchange(entry->second.is_listed, false) && entry->second.modified < horizon_;
    entry = is_gone ? marks_.erase(entry) : std::next(entry);
  }
  const auto expected = std::exchange(forgotten_, std::exchange(listed_forgotten_, 0));
  return forgotten_ - std::min(forgotten_, expected);
}

std::uint64_t ReadState::position_of(const ListedObject& object) const {
  const auto found = marks_.find(fingerprint(object));
  return found == marks_.end() ? 0 : found->second.position.value_or(0);
}

void ReadState::mark(const ListedObject& object, std::optional<std::uint64_t> position) {
  marks_[fingerprint(object)] = {.modified = object.modified, .position = position};
}

void ReadState::forget_before(std::int64_t limit) {
  if (marks_.size() <= kKeptMarks) return;
  std::vector<std::int64_t> times;
  times.reserve(marks_.size());
  for (const auto& [fingerprint, mark] : marks_) times.push_back(mark.modified);
  const auto oldest_kept = times.end() - kKeptMarks;
  std::ranges::nth_element(times, oldest_kept);
  horizon_ = std::max(horizon_, std::min(limit, *oldest_kept));
  forgotten_ += std::erase_if(marks_, [this](auto& entry) { return entry.second.modified < horizon_ && !entry.second.position; });
}

}  // namespace flexi::connectors::s3
