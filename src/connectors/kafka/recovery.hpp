// SPDX-License-Identifier: Apache-2.0
// Finds the records that a topic already holds. An idempotent producer recognises its own retries, but not those of an
// earlier producer.
//
// Invariant: every record that is stored in Kafka but may be delivered again is at or after the checkpoint's offset for
// its partition. The
//   checkpoint therefore stays where it is until delivery has passed an interrupted batch, however that batch is
//   divided the second time.
// Format: "PARTITION:OFFSET", separated by spaces. A partition that is not listed starts at 0.
// Recovery: after a restart or an unknown outcome, the topic is scanned from the checkpoint for id headers. Records
//   that the checkpoint does not cover (Outgoing::by_id, or there was no checkpoint) and that are older than this
//   object are looked for in the tail of the topic. Without a journal, a restarted source queues its last records
//   again, with a new time of acceptance. The newest ids are kept for those.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "connectors/kafka/id_scanner.hpp"
#include "connectors/kafka/id_set.hpp"
#include "connectors/kafka/producer.hpp"

namespace flexi::connectors::kafka {

inline constexpr std::size_t kMaxBatchRecords = 16'384;

std::string format_checkpoint(const Offsets& offsets);
/// None: the text is empty or not a checkpoint.
std::optional<Offsets> parse_checkpoint(std::string_view text);

/// Lifetime/threads: one thread, except for the constructor
class Recovery {
 public:
  explicit Recovery(core::Timestamp created_at = std::chrono::system_clock::now());

  void resume(Offsets checkpoint);
  /// Starts without a checkpoint, at the topic's end offsets.
  void start_at(Offsets ends);
  /// An earlier checkpoint proves that no record is in doubt, although it has no offsets for this topic.
  void set_covered() { had_checkpoint_ = true; }
  std::size_t known_ids() const { return stored_.size(); }
  /// Frees their memory; they are scanned for again if necessary.
  void forget_ids();
  /// There is no journal, so any record may repeat one of the newest in the topic.
  void expect_repeats() { expects_repeats_ = true; }
  const Offsets& checkpoint() const { return checkpoint_; }

  /// Marks the records that the topic already holds as stored, after scanning it if necessary.
  /// @return unavailable while a scan is incomplete; the next call continues it
  core::Result<void> mark_stored(std::span<core::Outgoing> records, Producer& producer, Clock::time_point deadline);
  /// A producer has ended without knowing whether some records were stored.
  void on_unknown_outcome();
  /// A record was acknowledged after its delivery had timed out.
  void on_late_acknowledgement(IdDigest id);
  /// All of `records` are finished, and nothing has been written at or after `ends`.
  void on_delivered(std::span<const core::Outgoing> records, const Offsets& ends);

 private:
  struct Scan {
    std::unique_ptr<IdScanner> scanner;  ///< null: the range is empty
    core::Timestamp checkpoint_since, tail_since;
    IdSet wanted{};  ///< the batch that it was started for; these ids are kept even if `stored_` is full
    bool overflowed = false;
  };
  core::Result<void> plan_scan(std::span<const core::Outgoing> records, Producer& producer, Clock::time_point deadline);
  core::Result<void> run_scan(const std::string& name, Clock::time_point deadline);
  void hold_checkpoint();
  void remember_newest(std::span<const core::Outgoing> records);

  const core::Timestamp created_at_;
  bool had_checkpoint_ = false;
  Offsets checkpoint_;
  std::optional<core::Timestamp> held_since_;  ///< set while records of an interrupted batch may still come
  std::size_t delivered_since_match_ = 0;
  bool matched_ = false;  ///< the current batch had a record in `stored_`

  IdSet stored_;
  /// `stored_` has the ids of all records with these timestamps or later ones, after the checkpoint and in the tail
  /// respectively.
  core::Timestamp checkpoint_known_since_ = core::Timestamp::min(), tail_known_since_ = core::Timestamp::max();
  std::optional<Scan> scan_;

  bool expects_repeats_ = false;
  bool newest_scanned_ = false;
  IdSet newest_, before_newest_;  ///< two generations of the ids that this object has delivered
};

}  // namespace flexi::connectors::kafka
