// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/corrections.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "core/timestamp.hpp"
#include "pipeline/cluster/parts.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/intake/appender.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

/// Lifetime/threads: one step of a replay
class CorrectionReader {
 public:
  CorrectionReader(std::span<Flow* const> parts, core::RowId to) : parts_(parts), to_(to) {}

  Result<void> load(const core::Batch& originals) {
    std::vector<std::string> ids;
    for (std::size_t i = 0; i < originals.size(); ++i) ids.push_back(originals[i].id());
    const std::vector<std::string_view> views(ids.begin(), ids.end());
    for (const auto* part : parts_) {
      FLEXI_TRY(auto keys, part->environment().journal.find_keys(part->id(), views));
      for (auto& key : keys) occurrences_[key.id].push_back(std::move(key));
    }
    if (parts_.size() > 1)  // offsets have an order only within a part
      for (auto& [id, keys] : occurrences_) std::ranges::stable_sort(keys, {}, &core::KeyRow::at);
    return core::ok();
  }

  /// @return valid until the next call
  Result<core::Entry> last_sent(core::Entry original) {
    const auto found = occurrences_.find(original.id());
    if (found == occurrences_.end()) return original;
    const auto& keys = found->second;
    const bool is_indexed = !original.text_id.empty();
    if (is_indexed && keys.size() == 1) return original;
    for (const auto& key : std::views::reverse(keys)) {
      if (!std::ranges::contains(key.targets, in_part(to_, part_of(key.flow)))) continue;
      FLEXI_TRY(const bool is_retained, read_batch(key));
      if (!is_retained && key.at >= original.accepted_at && key.digest != digest_of(original))
        return core::conflict(fmt::format("the message {} was corrected, and retention has deleted the correction: "
                                          "choose a range of time without it",
                                          key.id));
      if (!is_retained) break;
      const auto sent = entry_of(*row_, key.offset - row_->first);
      // A caller may use a key again for another message.
      if (is_indexed && core::to_unix_micros(sent.accepted_at) != core::to_unix_micros(original.accepted_at)) continue;
      original.record = sent.record;
      original.is_payload = sent.is_payload;
      break;
    }
    return original;
  }

 private:
  static std::uint64_t digest_of(const core::Entry& entry) {
    return entry.is_payload ? payload_digest(core::Json{std::string(entry.record.value_bytes()), true})
                            : payload_digest(entry.record);
  }

  /// @return false: retention has deleted it
  Result<bool> read_batch(const core::KeyRow& key) {
    const auto has_key = [&] {
      return row_ && row_->flow == key.flow && row_->first <= key.offset && key.offset < row_->end;
    };
    if (has_key()) return true;
    FLEXI_TRY(row_, parts_[part_of(key.flow)]->read(key.offset));
    return has_key();
  }

  const std::span<Flow* const> parts_;
  const core::RowId to_;
  std::map<std::string, std::vector<core::KeyRow>> occurrences_;  ///< by id, oldest first
  std::shared_ptr<const core::BatchRow> row_;
};

}  // namespace

Result<core::Batch> with_corrections(const core::Batch& originals, std::span<Flow* const> parts, core::RowId to) {
  core::Batch corrected;
  if (originals.empty()) return corrected;
  CorrectionReader reader(parts, to);
  FLEXI_TRY(reader.load(originals));
  for (std::size_t i = 0; i < originals.size(); ++i) {
    FLEXI_TRY(const auto entry, reader.last_sent(originals[i]));
    corrected.add(entry);
  }
  return corrected;
}

}  // namespace flexi::pipeline
