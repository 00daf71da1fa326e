// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/batch_recovery.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>
#include <vector>

#include "pipeline/ids.hpp"
#include "pipeline/intake/batch_locator.hpp"
#include "pipeline/intake/reread_intake.hpp"
#include "pipeline/intake/unwritten_batches.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

struct MissingBatch {
  core::BatchRow row;  ///< it has a batch once that is restored
  BatchLocator locator;
};

/// Picks the missing batches of one partition out of a source's records.
class RecoveryIntake final : public RereadIntake {
 public:
  RecoveryIntake(std::span<MissingBatch> missing, std::string id_seed)
      : missing_(missing), checkpoint_(missing.front().locator.checkpoint), id_seed_(std::move(id_seed)) {}

  bool add(const core::Record& record, const core::Origin& origin) override {
    if (stopping()) return false;
    const auto base = partition_base(id_seed_, origin.partition);
    auto& [row, locator] = missing_.front();
    const auto first_sequence = locator.first_position - locator.partition_base;
    if (base != locator.partition_base || origin.sequence < first_sequence) return true;
    const auto id = position_id(base, origin.sequence, origin.stable_form ? *origin.stable_form : record);
    checksum_ = BatchLocator::extend(checksum_, id);
    batch_.add(entry_from(record, origin, id));
    if (batch_.size() < row.end - row.first) return true;
    if (checksum_ == locator.checksum && !row.batch) row.batch = std::make_shared<core::Batch>(std::move(batch_));
    batch_ = {};
    checksum_ = 0;
    missing_ = missing_.subspan(1);
    return !stopping();
  }

  std::string checkpoint() const override { return checkpoint_; }
  bool stopping() const override { return missing_.empty(); }
  void report_caught_up() override { missing_ = {}; }

 private:
  std::span<MissingBatch> missing_;
  const std::string checkpoint_, id_seed_;
  core::Batch batch_;
  std::uint64_t checksum_ = 0;
};

std::shared_ptr<core::Batch> defects_in_place_of(const MissingBatch& missing) {
  const auto& locator = missing.locator;
  const auto count = missing.row.end - missing.row.first;
  const bool has_line_each = locator.last_line - locator.first_line + 1 == count;
  const auto defect =
      "the input changed after a crash, so its former lines " + std::to_string(locator.first_line) + " to " +
      std::to_string(locator.last_line) + " may not have been delivered: check the destination";
  auto batch = std::make_shared<core::Batch>();
  for (std::uint64_t i = 0; i < count; ++i)
    batch->add({.record = {.value = ""},
                .position_id = {locator.first_position + i, locator.checksum},
                .location = {locator.file, locator.first_line + (has_line_each ? i : 0)},
                .defect = defect});
  return batch;
}

Result<void> reread_partition(std::span<MissingBatch> missing, const core::SourceRow& source,
                              const BatchRecovery& recovery) {
  const auto read_with = [&](const std::string& settings) -> Result<void> {
    FLEXI_TRY(const auto opened, recovery.open(settings));
    RecoveryIntake intake(missing, source.id_seed);
    return opened->run(intake);
  };
  const auto is_restored = [missing] {
    return std::ranges::all_of(missing, [](auto& each) { return each.row.batch != nullptr; });
  };
  const auto &first = missing.front(), &last = missing.back();
  auto result = read_with(first.locator.settings);
  if (!is_restored() && recovery.current_settings != first.locator.settings)
    result = read_with(recovery.current_settings);
  if (is_restored()) return core::ok();
  if (!result && result.error().kind != core::ErrorKind::invalid_argument && !recovery.abandons_missing)
    return core::not_found(result.error().message + "; after a crash, " +
                           std::to_string(last.row.end - first.row.first) + " messages of lines " +
                           std::to_string(first.locator.first_line) + " to " + std::to_string(last.locator.last_line) +
                           " must be read again");
  for (auto& each : missing)
    if (!each.row.batch) each.row.batch = defects_in_place_of(each);
  return core::ok();
}

Result<void> reread_all(std::span<MissingBatch> missing, std::span<const core::SourceRow> sources,
                        const BatchRecovery& recovery) {
  while (!missing.empty()) {
    const auto& locator = missing.front().locator;
    std::size_t count = 1;
    while (count < missing.size() && missing[count].locator.partition_base == locator.partition_base) ++count;
    const auto source = std::ranges::find(sources, locator.source, &core::SourceRow::id);
    if (source == sources.end()) return core::internal("a batch in the journal has no source: restore a backup");
    FLEXI_TRY(reread_partition(missing.first(count), *source, recovery));
    missing = missing.subspan(count);
  }
  return core::ok();
}

Result<void> restore_flow(core::Journal& journal, const core::Journal::Snapshot& stored, core::FlowRow flow,
                          const BatchRecovery& recovery) {
  FLEXI_TRY(auto rows, list_all_batches(journal, flow.id, 0));
  core::Transaction transaction;
  std::vector<MissingBatch> missing;
  for (const auto& row : rows) {
    if (row.locator.empty()) continue;
    transaction.trimmed.push_back({flow.id, row.first, row.end});
    flow.bytes -= row.bytes;
    if (!is_unfinished(row, stored.cursors)) continue;
    auto locator = BatchLocator::decode(row.locator);
    if (!locator) return core::internal("a batch in the journal is damaged, or was written by a newer release");
    missing.push_back({row, std::move(*locator)});
  }
  if (transaction.trimmed.empty()) return core::ok();
  FLEXI_TRY(reread_all(missing, stored.sources, recovery));

  std::erase_if(rows, [](const auto& row) { return !row.locator.empty(); });
  for (auto& [row, locator] : missing) {
    row.locator.clear();
    row.bytes = std::ssize(row.batch->bytes());
    flow.bytes += row.bytes;
    rows.push_back(row);
    transaction.batches.push_back(row);
  }
  for (const auto& cursor : stored.cursors) {
    if (cursor.flow != flow.id) continue;
    FLEXI_TRY(const auto bytes, count_pending_bytes(journal, cursor, rows));
    transaction.change(cursor.id).added.pending_bytes = bytes - cursor.counts.pending_bytes;
  }
  transaction.flows.push_back(std::move(flow));
  return journal.commit(transaction);
}

}  // namespace

Result<std::vector<core::BatchRow>> list_all_batches(core::Journal& journal, core::RowId flow, core::Offset first) {
  constexpr std::size_t kPageRows = 1024;
  std::vector<core::BatchRow> rows;
  for (;;) {
    FLEXI_TRY(const auto page, journal.list_batches(flow, rows.empty() ? first : rows.back().end, kPageRows));
    if (page.empty()) return rows;
    rows.insert(rows.end(), page.begin(), page.end());
  }
}

Result<std::int64_t> count_pending_bytes(core::Journal& journal, const core::CursorRow& cursor,
                                         std::span<const core::BatchRow> rows) {
  const auto progress = Progress::decode(cursor.progress);
  std::int64_t bytes = 0;
  for (auto row : rows) {
    if (!is_unfinished(row, {&cursor, 1})) continue;
    if (row.first >= progress.next) {
      bytes += row.bytes;
      continue;
    }
    if (!row.batch) {
      FLEXI_TRY(const auto stored, journal.read(row.flow, row.first));
      if (!stored) return core::internal("a batch is missing from the journal: restore a backup");
      row.batch = stored->batch;
    }
    for (auto offset = row.first; offset < row.end; ++offset)
      if (progress.is_unfinished(offset))
        bytes += static_cast<std::int64_t>(row.batch->entry_bytes(offset - row.first));
  }
  return bytes;
}

Result<void> restore_unwritten_batches(core::Journal& journal, const BatchRecovery& recovery) {
  FLEXI_TRY(const auto stored, journal.load());
  for (const auto& flow : stored.flows) {
    FLEXI_TRY(restore_flow(journal, stored, flow, recovery));
  }
  return core::ok();
}

}  // namespace flexi::pipeline
