// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/part_recovery.hpp"

#include <algorithm>
#include <map>

#include "core/progress.hpp"
#include "core/rereadable_source.hpp"
#include "pipeline/cluster/part_locator.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/intake/batch_recovery.hpp"
#include "pipeline/intake/reread_intake.hpp"
#include "pipeline/intake/spans.hpp"
#include "pipeline/intake/unwritten_batches.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

/// Collects the records of one source's locators.
class LocatedRecords final : public RereadIntake {
 public:
  void expect(const PartLocator& locator) {
    for (const auto& run : locator.runs) {
      auto& range =
          ranges_.try_emplace(run.partition, core::RereadableSource::Range{run.first, run.first}).first->second;
      range.first = std::min(range.first, run.first);
      range.end = std::max(range.end, run.first + run.count);
      for (auto offset = run.first; offset < run.first + run.count; ++offset)
        entries_[{run.partition, offset}][run.base].clear();
    }
  }

  const core::RereadableSource::Ranges& ranges() const { return ranges_; }

  std::shared_ptr<core::Batch> batch_of(const PartLocator& locator) const {
    auto batch = std::make_shared<core::Batch>();
    for (const auto& run : locator.runs)
      for (auto offset = run.first; offset < run.first + run.count; ++offset) {
        const auto& found = entries_.at({run.partition, offset}).at(run.base);
        if (!found.empty() && locator.matches(batch->size(), core::Entry::decode(found).position_id)) {
          batch->add_encoded(found);
          continue;
        }
        const auto defect = "partition " + std::to_string(run.partition) + ", offset " + std::to_string(offset) +
                            " had to be read again after a crash, but is gone, so it may not have been delivered: "
                            "check the destination";
        batch->add({.record = {.value = ""},
                    .position_id = {run.base + static_cast<std::uint64_t>(offset), run.base},
                    .defect = defect});
      }
    return batch;
  }

 private:
  bool add(const core::Record& record, const core::Origin& origin) override {
    const auto wanted =
        entries_.find({std::stoi(std::string(origin.partition)), static_cast<std::int64_t>(origin.sequence)});
    if (wanted == entries_.end()) return true;
    for (auto& [base, entry] : wanted->second) {
      const auto id = position_id(base, origin.sequence, origin.stable_form ? *origin.stable_form : record);
      entry = entry_from(record, origin, id).encode();
    }
    return true;
  }
  std::string checkpoint() const override { return {}; }
  bool stopping() const override { return false; }

  core::RereadableSource::Ranges ranges_;
  /// By partition and offset, and then by base, which a reset may change.
  std::map<std::pair<std::int32_t, std::int64_t>, std::map<std::uint64_t, std::string>> entries_;
};

Result<void> reread_located(const Flow& flow, core::RowId source, LocatedRecords& records) {
  FLEXI_TRY(const auto stored, flow.environment().journal.load());
  const auto row = std::ranges::find(stored.sources, source, &core::SourceRow::id);
  if (row == stored.sources.end()) return core::internal("a batch in the journal has no source: restore a backup");
  const auto open = flow.opener_of(source);
  if (!open && row->retired) return core::ok();
  if (!open)
    return core::unavailable("messages must be read again from " + row->identity.label +
                             ", which is not in the settings of this process");
  FLEXI_TRY(const auto opened, open(row->reader));
  auto* rereadable = dynamic_cast<core::RereadableSource*>(opened.get());
  auto result = rereadable ? rereadable->reread(records.ranges(), records) : core::ok();
  if (!result) result.error().message.insert(0, "messages must be read again from their source: ");
  return result;
}

Result<std::vector<core::BatchRow>> list_backlog(const Flow& flow, std::span<const core::CursorRow> cursors) {
  auto first = flow.row().end;
  for (const auto& cursor : cursors) {
    const auto progress = core::Progress::decode(cursor.progress);
    if (cursor.counts.pending > 0)
      first = std::min(first, progress.pending.empty() ? progress.next : progress.pending.front().offset);
  }
  return list_all_batches(flow.environment().journal, flow.id(), first);
}

Result<std::vector<core::BatchRow>> find_missing_batches(Flow& flow) {
  const auto writes = flow.lock_writes();  // a batch that is being committed is not cached yet
  const auto cursors = flow.cursors();
  FLEXI_TRY(auto rows, list_backlog(flow, cursors));
  std::erase_if(rows, [&](const core::BatchRow& row) {
    // A cursor also reads the batches of others that lie between its own.
    const auto will_read = [&row](const auto& cursor) {
      return core::Progress::decode_next(cursor.progress) < row.end && row.first < cursor.end;
    };
    if (row.locator.empty() || flow.find_cached(row.first)) return true;
    return !is_unfinished(row, cursors) && std::ranges::none_of(cursors, will_read);
  });
  return rows;
}

bool has_changed_size(const core::BatchRow& row) { return row.bytes != std::ssize(row.batch->bytes()); }

void stage_records(core::Transaction& transaction, core::BatchRow row) {
  Spans spans;
  for (std::size_t i = 0; i < row.batch->size(); ++i) spans.add((*row.batch)[i].position_id.position);
  for (const auto [low, high] : spans.all()) transaction.spans.push_back({row.flow, row.first, low, high});
  transaction.flows.front().bytes += std::ssize(row.batch->bytes()) - row.bytes;
  transaction.trimmed.push_back({row.flow, row.first, row.end});
  row.bytes = std::ssize(row.batch->bytes());
  row.locator.clear();
  transaction.batches.push_back(std::move(row));
}

Result<void> recount_pending_bytes(const Flow& flow, core::Transaction& transaction) {
  const auto cursors = flow.cursors();
  FLEXI_TRY(auto rows, list_backlog(flow, cursors));
  for (auto& row : rows) {
    const auto replaced = std::ranges::find(transaction.batches, row.first, &core::BatchRow::first);
    if (replaced != transaction.batches.end()) row = *replaced;
  }
  for (const auto& cursor : cursors) {
    FLEXI_TRY(const auto bytes, count_pending_bytes(flow.environment().journal, cursor, rows));
    transaction.change(cursor.id).added.pending_bytes = bytes - cursor.counts.pending_bytes;
  }
  return core::ok();
}

Result<void> commit_records(Flow& flow, std::span<const core::BatchRow> rows) {
  FLEXI_TRY(const auto lock, flow.lock_journal());
  FLEXI_TRY(const auto stored, list_all_batches(flow.environment().journal, flow.id(), rows.front().first));
  core::Transaction transaction{.flows = {flow.row()}};
  for (const auto& row : rows) {
    const auto found = std::ranges::lower_bound(stored, row.first, {}, &core::BatchRow::first);
    if (found != stored.end() && found->first == row.first && found->locator == row.locator)
      stage_records(transaction, row);
  }
  if (transaction.batches.empty()) return core::ok();
  if (std::ranges::any_of(rows, has_changed_size)) {
    FLEXI_TRY(recount_pending_bytes(flow, transaction));
  }
  FLEXI_TRY(const auto changed, flow.environment().commit(transaction));
  flow.apply({}, changed);  // the cache takes only new batches
  return core::ok();
}

}  // namespace

Result<void> replace_locators(Flow& flow, std::span<const core::BatchRow> rows) {
  constexpr std::int64_t kCommitBytes = 4 << 20;
  if (std::ranges::any_of(rows, has_changed_size)) return commit_records(flow, rows);  // counting needs all of them
  while (!rows.empty()) {
    std::size_t count = 0;
    for (std::int64_t bytes = 0; count < rows.size() && bytes < kCommitBytes; ++count) bytes += rows[count].bytes;
    FLEXI_TRY(commit_records(flow, rows.first(count)));
    rows = rows.subspan(count);
  }
  return core::ok();
}

Result<void> restore_part_batches(Flow& flow) {
  if (!flow.environment().shared) return core::ok();
  const auto recovery = flow.lock_recovery();
  FLEXI_TRY(auto rows, find_missing_batches(flow));
  std::vector<PartLocator> locators;
  std::map<core::RowId, LocatedRecords> by_source;
  for (const auto& row : rows) {
    auto locator = PartLocator::decode(row.locator);
    if (!locator) return core::internal("a batch in the journal is damaged, or was written by a newer release");
    by_source[locator->source].expect(*locator);
    locators.push_back(std::move(*locator));
  }
  for (auto& [source, records] : by_source) {
    FLEXI_TRY(reread_located(flow, source, records));
  }
  for (std::size_t i = 0; i < rows.size(); ++i) rows[i].batch = by_source.at(locators[i].source).batch_of(locators[i]);
  const auto writes = flow.lock_writes();
  return replace_locators(flow, rows);
}

}  // namespace flexi::pipeline
