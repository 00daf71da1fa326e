// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/index_history.hpp"

#include <algorithm>
#include <utility>

#include "core/bytes.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::opensearch {

namespace {

std::uint64_t document_digest(const Operation& operation) {
  return runtime::murmur64(std::string(operation.index).append("/").append(operation.id));
}

}  // namespace

IndexHistory IndexHistory::decode(std::string_view checkpoint) {
  IndexHistory history;
  core::ByteReader reader(checkpoint);
  for (auto count = reader.varint(); count > 0 && !reader.failed(); --count) {
    const std::string index(reader.sized());
    history.uuids_[index] = reader.sized();
  }
  while (reader.remaining() > 0) {
    auto& refusal = history.refusals_[reader.varint()];
    refusal.offset = reader.varint();
    for (auto count = reader.varint(); count > 0 && !reader.failed(); --count)
      refusal.unchanged.emplace_back(reader.sized());
  }
  return history;
}

std::string IndexHistory::encode() const {
  std::string out;
  if (uuids_.empty() && refusals_.empty()) return out;
  core::append_varint(out, uuids_.size());
  for (const auto& [index, uuid] : uuids_) {
    core::append_sized(out, index);
    core::append_sized(out, uuid);
  }
  for (const auto& [digest, refusal] : refusals_) {
    core::append_varint(out, digest);
    core::append_varint(out, refusal.offset);
    core::append_varint(out, refusal.unchanged.size());
    for (const auto& name : refusal.unchanged) core::append_sized(out, name);
  }
  return out;
}

bool IndexHistory::is_recreated(const std::string& index, const std::string& uuid) {
  if (uuids_.size() >= kMaxEntries && !uuids_.contains(index)) uuids_.erase(uuids_.begin());
  return std::exchange(uuids_.try_emplace(index, uuid).first->second, uuid) != uuid && !uuid.empty();
}

bool IndexHistory::note_refused(const Operation& operation, std::uint64_t offset,
                                const std::vector<std::string>& unchanged) {
  const auto digest = document_digest(operation);
  if (refusals_.size() >= kMaxEntries && !refusals_.contains(digest)) return false;
  auto& refusal = refusals_.try_emplace(digest, Refusal{.unchanged = unchanged}).first->second;
  refusal.offset = std::max(refusal.offset, offset);
  std::erase_if(refusal.unchanged, [&unchanged](const auto& name) { return std::ranges::count(unchanged, name) == 0; });
  return true;
}

std::string IndexHistory::note_stored(const Operation& operation, std::uint64_t offset,
                                      const std::vector<std::string>& fetched) {
  const auto found = refusals_.empty() ? refusals_.end() : refusals_.find(document_digest(operation));
  // The changes that a refused one has superseded are stored after it.
  if (found == refusals_.end() || offset < found->second.offset) return {};
  const auto refusal = refusals_.extract(found);
  for (const auto& name : fetched)
    if (std::ranges::count(refusal.mapped().unchanged, name) == 0) return name;
  return {};
}

}  // namespace flexi::connectors::opensearch
