// SPDX-License-Identifier: Apache-2.0
// What SourceReader does for a source that is divided into parts (parts.hpp).
#include <algorithm>

#include "core/part_checkpoint.hpp"
#include "pipeline/cluster/part_recovery.hpp"
#include "pipeline/cluster/parts.hpp"
#include "pipeline/intake/source_reader.hpp"

namespace flexi::pipeline {

core::Result<void> SourceReader::load_part() {
  FLEXI_TRY(restore_part_batches(flow_));  // so that the writer knows of all unwritten batches
  FLEXI_TRY(auto seen, environment_.journal.load_seen(root_of(row_.id)));
  former_group_ = FormerGroupIds(std::move(seen));
  read_ahead_.emplace();
  if (spec_.is_rereadable && environment_.shared && spec_.origin == KeptOrigin()) part_locator_.emplace();
  return core::ok();
}

std::string SourceReader::locate_part_batch() const {
  constexpr std::size_t kMinLocatedBytes = 4096;  // smaller batches share a row
  const auto bytes = batch_->bytes().size();
  if (!part_locator_ || open_.has_text_ids || bytes < kMinLocatedBytes) return {};
  auto locator = part_locator_->encode();
  return locator.size() < bytes / 4 ? locator : std::string();
}

std::string SourceReader::accepted_checkpoint() {
  if (stopping_) writer_.write_unwritten();
  auto accepted = core::PartCheckpoint::decode(checkpoint()).value();  // first, so that the locators cover it
  for (const auto& text : writer_.unwritten_locators()) {
    const auto locator = PartLocator::decode(text).value();
    if (locator.source != root_of(row_.id)) continue;
    for (const auto& run : locator.runs)
      for (auto& [key, offset] : accepted.offsets)
        if (key.partition == run.partition) offset = std::min(offset, run.first);
  }
  return accepted.encode();
}

}  // namespace flexi::pipeline
