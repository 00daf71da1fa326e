// SPDX-License-Identifier: Apache-2.0
// Reads the fixed partitions of one part of a flow, without joining the consumer group.
//
// Invariants
//   - The checkpoint holds the position. The group's offsets follow it, for Kafka's tools, and never pass it.
//   - The checkpoint has an offset for a partition only after the group has had one. Kafka deletes a group's offsets
//     with the topic, so without one, the checkpoint's counts only if the last record that was read is still there.
// Recovery: reading resumes at the later of the two, so a late commit of a former owner repeats nothing.
#include "connectors/kafka/part_reader.hpp"

#include <algorithm>
#include <set>

#include "connectors/kafka/partition_reader.hpp"
#include "core/diagnostics.hpp"
#include "core/part_checkpoint.hpp"
#include "core/rereadable_source.hpp"
#include "core/source_lag.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

using LastRecord = core::PartCheckpoint::LastRecord;

LastRecord as_last_record(const rd_kafka_message_t& message) {
  const auto value = runtime::murmur64(std::string_view(static_cast<const char*>(message.payload), message.len));
  const auto time = static_cast<std::uint64_t>(rd_kafka_message_timestamp(&message, nullptr));
  return {message.offset + 1, static_cast<std::uint32_t>(value + time)};
}

/// @return the partitions that still have these records
Result<std::set<std::int32_t>> find_unchanged(const Address& address, std::map<std::int32_t, LastRecord> expected,
                                              Clock::time_point deadline) {
  std::set<std::int32_t> unchanged;
  if (expected.empty()) return unchanged;
  Offsets start;
  for (const auto& [partition, record] : expected) start[partition] = record.end - 1;
  Consumer consumer(address);
  FLEXI_TRY(consumer.open({}));
  FLEXI_TRY(consumer.assign(start));
  while (!expected.empty()) {
    if (Clock::now() >= deadline) return consumer.client().error_of(RD_KAFKA_RESP_ERR__TIMED_OUT);
    for (const auto* message : consumer.fetch(Consumer::kMaxFetchRecords, std::chrono::milliseconds(100))) {
      if (message->err && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) continue;
      const auto wanted = expected.extract(message->partition);
      if (wanted && !message->err && as_last_record(*message) == wanted.mapped()) unchanged.insert(message->partition);
    }
  }
  return unchanged;
}

class PartReader final : public PartitionReader {
 public:
  PartReader(const Address& address, const RecordFormat& format, core::Intake& intake, bool begins_at_end)
      : PartitionReader(address, format, intake), part_(core::PartCheckpoint::decode(intake.checkpoint()).value()),
        begins_at_end_(begins_at_end && !part_.has_begun) {
    added_ = intake.committed_count();
  }

  /// @return ok on a stop, and when the topic has new partitions
  Result<void> run() {
    FLEXI_TRY(consumer_.open({}));
    FLEXI_TRY(partitions_, count_partitions());
    report_idle_parts();
    FLEXI_TRY(scope_, find_scope());
    FLEXI_TRY(take_partitions());
    intake_.report_connected();
    FLEXI_TRY(read());
    FLEXI_TRY(flush());
    return commit();
  }

 private:
  /// Kafka expires the offsets of a group without members unless they are committed again.
  static constexpr std::chrono::seconds kRefreshInterval{30};
  /// Longer than the session of a killed member.
  static constexpr std::chrono::seconds kMemberTimeout{10};

  const std::string& group_name() const { return client_.address().properties.at("group.id"); }

  void report_idle_parts() {
    const bool is_first_idle = part_.index == static_cast<std::size_t>(partitions_);
    if (!is_first_idle) return;
    intake_.diagnostics().report("parts-idle"_code, "there are more parts than partitions: set parallelism = " +
                                                        std::to_string(partitions_) + ", or add partitions");
  }

  Result<std::uint32_t> find_scope() {
    char* id = rd_kafka_clusterid(client_.handle(), static_cast<int>(kJoinTimeout.count()));
    if (!id)
      return core::unavailable(client_.address().name + " has not reported its cluster id, which parallelism requires");
    const std::string cluster = id;
    rd_kafka_mem_free(client_.handle(), id);
    return static_cast<std::uint32_t>(runtime::murmur64(cluster + "\n" + client_.address().topic + "\n" +
                                                        group_name()));
  }

  Result<void> take_partitions() {
    auto started = commit_start();
    const auto deadline = Clock::now() + kMemberTimeout;
    while (!started && started.error().kind == core::ErrorKind::conflict && Clock::now() < deadline &&
           intake_.sleep(kCommitInterval))
      started = commit_start();
    FLEXI_TRY(next_, std::move(started));
    for (auto& [partition, next] : next_) next = std::max(next, part_.offsets[{scope_, partition}]);
    part_.has_begun = true;
    push(false);
    return consumer_.assign(next_);
  }

  /// The commit also shows that the group has no members.
  /// @return the group's offsets
  Result<Offsets> commit_start() {
    Offsets own, missing;
    for (std::int32_t partition = 0; partition < partitions_; ++partition)
      if (part_.owns(partition)) own.emplace(partition, RD_KAFKA_OFFSET_INVALID);
    FLEXI_TRY(auto stored, group_.query(own, Clock::now() + kJoinTimeout));
    FLEXI_TRY(restore_deleted(stored));
    for (const auto& entry : stored) {
      if (entry.second >= 0) continue;
      missing.insert(entry);
      part_.offsets.erase({scope_, entry.first});
      part_.last_records.erase({scope_, entry.first});
    }
    const bool is_pushed = intake_.push(part_.encode());
    if (!is_pushed) return core::unavailable("the source is stopping");
    FLEXI_TRY(flush());
    const auto place = begins_at_end_ ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
    FLEXI_TRY(auto start, client_.offsets_at(missing, place, Clock::now() + kJoinTimeout));
    start.merge(stored);
    FLEXI_TRY(send(start));
    return start;
  }

  /// Fills in the offsets that the group has lost although the topic is the same, because it expired or was deleted.
  Result<void> restore_deleted(Offsets& group) {
    std::map<std::int32_t, LastRecord> expected;
    for (const auto& [partition, offset] : group)
      if (offset < 0 && part_.last_records.contains({scope_, partition}))
        expected[partition] = part_.last_records.at({scope_, partition});
    FLEXI_TRY(const auto unchanged,
              find_unchanged(client_.address(), std::move(expected), Clock::now() + kJoinTimeout));
    const auto accepted = core::PartCheckpoint::decode(core::accepted_checkpoint(intake_)).value();
    for (const auto partition : unchanged) group[partition] = accepted.offsets.at({scope_, partition});
    return core::ok();
  }

  Result<void> read() {
    while (!intake_.stopping()) {
      if (const auto limit = intake_.capacity()) {
        FLEXI_TRY(read_batch(limit));
      } else if (const auto committed = intake_.committed_count(); committed < added_) {
        intake_.wait_committed(committed + 1, kCommitInterval);
      } else {
        intake_.sleep(std::chrono::milliseconds(20));
      }
      if (client_.was_disconnected() || Clock::now() >= checked_at_ + kTopicCheckInterval) {
        FLEXI_TRY(const auto count, count_partitions());
        if (count > partitions_) break;
        checked_at_ = Clock::now();
      }
      FLEXI_TRY(commit_if_due());
      core::report_partition_lag(intake_, lag());
    }
    return core::ok();
  }

  bool push(bool /*has_records*/) override {
    for (const auto& [partition, next] : next_) part_.offsets[{scope_, partition}] = next;
    return intake_.push(part_.encode());
  }

  Result<void> flush() {
    while (!intake_.flush(kGroupTimeout))
      if (intake_.stopping()) return core::unavailable("the source is stopping");
    return core::ok();
  }

  Result<void> on_record(const rd_kafka_message_t& message) override {
    // The partition was truncated, or recreated, which the commit finds out.
    if (message.offset < next_[message.partition]) {
      FLEXI_TRY(commit());
    }
    part_.last_records[{scope_, message.partition}] = as_last_record(message);
    return core::ok();
  }

  Result<void> commit_if_due() {
    if (Clock::now() < committed_at_ + (sent_ == next_ ? kTopicCheckInterval : kCommitInterval)) return core::ok();
    auto result = commit();
    committed_at_ = Clock::now();
    // The position does not depend on the group's coordinator.
    if (!result && result.error().kind == core::ErrorKind::unavailable) return core::ok();
    return result;
  }

  Result<void> commit() {
    FLEXI_TRY(const auto current, group_.query(next_, Clock::now() + kGroupTimeout));
    const auto accepted = core::PartCheckpoint::decode(core::accepted_checkpoint(intake_)).value();
    auto due = current;
    for (auto& [partition, offset] : due) {
      if (offset < 0)
        return core::not_found(client_.address().name +
                               ": its group has lost its offsets; a recreated topic is read from its beginning");
      if (offset > std::max(next_[partition], sent_[partition])) return shared_group();
      if (const auto found = accepted.offsets.find({scope_, partition}); found != accepted.offsets.end())
        offset = found->second;
    }
    if (due == current && due == sent_ && Clock::now() < sent_at_ + kRefreshInterval) return core::ok();
    return send(due);
  }

  Result<void> send(const Offsets& offsets) {
    if (offsets.empty()) return core::ok();
    auto sent = group_.send(offsets, Clock::now() + kGroupTimeout);
    if (!sent) return sent.error().code == GroupOffsets::kNotAMember ? shared_group() : sent.error();
    sent_ = offsets;
    sent_at_ = Clock::now();
    return core::ok();
  }

  core::Error shared_group() const {
    return core::conflict(client_.address().name + ": another reader uses the consumer group " + group_name() +
                          ", which parallelism needs for itself: stop that reader, or give it another group");
  }

  core::PartCheckpoint part_;  ///< as last pushed
  const bool begins_at_end_;
  std::int32_t partitions_ = 0;
  std::uint32_t scope_ = 0;
  Offsets sent_;
  Clock::time_point checked_at_ = Clock::now(), committed_at_ = checked_at_, sent_at_ = checked_at_;
};

}  // namespace

Result<void> read_part(const Address& address, const RecordFormat& format, core::Intake& intake, bool begins_at_end) {
  while (!intake.stopping()) {
    FLEXI_TRY(PartReader(address, format, intake, begins_at_end).run());
  }
  return core::ok();
}

}  // namespace flexi::connectors::kafka
