// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored state of a cursor, and the stored outcomes of its records. Both are sequences of core/bytes.hpp's primitives, in field order.

#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// An error as receipts and dead letters show it.
inline std::string reason_of(const core::Error& error) { return std::string(core::to_string(error.kind)) + ": " + error.message; }

/// The failed attempts of one record.
struct Failures {
  std::int64_t attempts = 0;
  std::int64_t counted = 0;  ///< those in which the destination may have seen the record
  core::Timestamp retry_at{};
  std::string reason{};
};

/// The records of a delivery during which the process died, or would be known to have died. See CrashGuard.
struct CrashState {
  std::uint64_t crashes = 0;
  core::Offset suspects_end = 0, armed_end = 0;
  std::uint64_t armed_records = 0;  ///< 0: no such delivery is under way
};

/// A record is unfinished if it is at or after `next`, or in `pending`.
struct Progress {
  struct Pending {
    core::Offset offset = 0;
    Failures failures{};
  };

  core::Offset next = 0;
  std::string checkpoint{};          ///< Destination::checkpoint()
  std::string checkpoint_address{};  ///< of the destination that made it
  CrashState crash{};
  std::vector<Pending> pending{};  ///< in ascending order

  const Pending* find(core::Offset offset) const;
  bool is_unfinished(core::Offset offset) const { return offset >= next || find(offset); }

  std::string encode() const;
  /// Empty bytes are the start of the flow.
  static Progress decode(std::string_view bytes);
  static core::Offset decode_next(std::string_view bytes) { return core::ByteReader(bytes).varint(); }
};

/// The numbers are stored.
enum class Outcome : std::uint8_t { pending = 0, delivered = 1, filtered = 2, dead = 3, expired = 4, discarded = 5, moved = 6 };

/// The outcomes of consecutive records, run-length encoded.
class OutcomeRuns {
 public:
  struct Run {
    Outcome outcome = Outcome::pending;
    std::int64_t attempts = 0;
    std::string_view reason{};
    friend bool operator==(const Run&, const Run&) = default;
  };

  /// `run.reason` must stay valid until take().
  void add(const Run& run) {
    if (length_ > 0 && run != current_) close_run();
    if (length_++ == 0) current_ = run;
  }
  std::string take();
  /// The outcome of the record at `index`. Its reason views `encoded`.
  static Run at(std::string_view encoded, std::uint64_t index);

 private:
  void close_run();

  std::string encoded_;
  Run current_;
  std::uint64_t length_ = 0;
};

}  // namespace flexi::pipeline
