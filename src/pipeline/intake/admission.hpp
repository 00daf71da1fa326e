// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "pipeline/admin/receipts.hpp"
#include "pipeline/cluster/group_filter.hpp"
#include "pipeline/cluster/lease.hpp"
#include "pipeline/intake/appender.hpp"

namespace flexi::pipeline {

/// What a source hands to the writer.
struct SourceBatch {
  core::SourceRow source;  ///< with the checkpoint after this batch
  std::shared_ptr<const core::Batch> batch;
  Spans spans{};
  bool has_text_ids = false;
  std::uint64_t redeliveries = 0;  ///< that were left out
  std::vector<core::SeenRow> seen{};
  /// Called after the commit, with the number of all duplicates.
  std::function<void(const SourceBatch&, std::uint64_t)> committed{};
  std::uint64_t control_events = 0;
  bool has_positions = true;
  std::string locator{};  ///< BatchRow::locator; empty: its records are written
  // Set by EarlySteps, which then adds the records.
  std::shared_ptr<StepRun> run{};
  core::Timestamp run_at{};
  // In a cluster.
  std::shared_ptr<Lease> lease{};
  std::shared_ptr<GroupFilter> group{};
};

/// What a caller hands to the writer.
struct CallerMessage {
  std::string entry;  ///< encoded; it has a deadline if the caller waits for `stored`
  std::uint64_t digest = 0;
  core::Timestamp deliver_at{};
  RequestTarget::Done done{};
};

/// Decides for the records of one commit whether each is new, a duplicate or in conflict with an earlier one, and
/// stages the result.
/// Lifetime/threads: as Appender
class Admission {
 public:
  /// @param write_through records from sources get no targets
  Admission(Flow& flow, core::Transaction& transaction, Appender& appender, bool write_through);

  /// Loads the index entries of all text ids that will be admitted.
  core::Result<void> look_up(std::span<const std::string_view> ids);

  /// @return the number of duplicates
  core::Result<std::uint64_t> admit(const SourceBatch& batch);

  struct Verdict {
    core::Result<core::Reply> answer;
    std::optional<core::Offset> awaited{};  ///< the caller waits for this record instead
    bool deferred = false;                  ///< its id is new in this very commit, so it is decided in the next
  };
  core::Result<Verdict> admit(const CallerMessage& message);

 private:
  struct History {
    std::vector<core::KeyRow> keys{};
    std::optional<std::uint64_t> staged_digest{};  ///< if the id is added by this transaction
  };
  /// The batch's records without those that other members of its group have committed.
  core::Result<std::shared_ptr<const core::Batch>> new_records_of(const SourceBatch& batch);
  bool is_recent(core::Timestamp time) const;
  bool is_in_use(const History& history, const std::vector<Disposition>& dispositions) const;
  /// @return whether it is a duplicate
  core::Result<bool> admit_indexed(const core::Entry& entry, const std::string& hops);
  core::Result<bool> set_aside_conflict(core::Entry entry, const std::string& hops);
  Verdict accept(const CallerMessage& message, const core::Entry& entry, const Targets& targets);
  Verdict repeat(const CallerMessage& message, const core::Entry& entry, const std::vector<Disposition>& dispositions);
  void count(const Targets& targets, std::int64_t core::CursorCounts::* field, std::uint64_t amount);

  Flow& flow_;
  core::Transaction& transaction_;
  Appender& appender_;
  const Targets active_, source_targets_;
  bool has_freed_ids_ = false;  ///< a record of this flow has expired or was discarded
  std::unordered_map<std::string, History> histories_;
  std::vector<const GroupFilter*> refreshed_;
};

}  // namespace flexi::pipeline
