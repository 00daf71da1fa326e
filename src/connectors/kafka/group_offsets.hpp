// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <cstdint>
#include <deque>

#include "connectors/kafka/client.hpp"

namespace flexi::connectors::kafka {

/// A consumer group's offsets in the partitions assigned to this member. An offset is committed to Kafka only after the
/// intake has committed all records before it. Counts are numbers of records added to the intake during this run.
/// Lifetime/threads: one thread; `client` outlives it
class GroupOffsets {
 public:
  explicit GroupOffsets(Client& client) : client_(client) {}

  /// Takes over the partitions.
  /// @return the group's offsets; negative where it has none
  core::Result<Offsets> load(const Offsets& partitions, Clock::time_point deadline);
  /// Forgets the partitions and all offsets that are not committed.
  void release();

  /// `offsets` may be committed once the intake has committed `count` records.
  void stage(Offsets offsets, std::uint64_t count);
  bool has_staged() const { return !staged_.empty(); }
  /// @return not_found if the topic has been deleted, which requires release(); after other errors, the next call tries
  /// again
  core::Result<void> commit(std::uint64_t intake_count, Clock::time_point deadline);
  std::uint64_t acknowledged_count() const { return acknowledged_count_; }

  // For a reader outside the group, which keeps its own position.
  core::Result<Offsets> query(const Offsets& partitions, Clock::time_point deadline);
  core::Result<void> send(const Offsets& offsets, Clock::time_point deadline);
  /// Error::code of send(): the group has members, and this is none of them.
  static constexpr std::string_view kNotAMember = "not-a-member";

 private:
  struct Staged {
    Offsets offsets;
    std::uint64_t count;
  };

  Client& client_;
  std::deque<Staged> staged_;
  Offsets committed_;
  std::uint64_t acknowledged_count_ = 0;
};

}  // namespace flexi::connectors::kafka
