// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored outcomes of a cursor's records: a sequence of core/bytes.hpp's primitives, in field order.

#include <string>
#include <string_view>
#include <vector>

#include "core/progress.hpp"

namespace flexi::pipeline {

using core::CrashState;
using core::Failures;
using core::Progress;

/// An error as receipts and dead letters show it.
inline std::string reason_of(const core::Error& error) {
  return std::string(core::to_string(error.kind)) + ": " + error.message;
}

/// The numbers are stored.
enum class Outcome : std::uint8_t {
  pending = 0,
  delivered = 1,
  filtered = 2,
  dead = 3,
  expired = 4,
  discarded = 5,
  moved = 6
};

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
  void add(const Run& run, std::uint64_t records = 1) {
    if (length_ > 0 && run != current_) close_run();
    if (length_ == 0) current_ = run;
    length_ += records;
  }
  std::string take();
  /// The outcome of the record at `index`. Its reason views `encoded`.
  static Run at(std::string_view encoded, std::uint64_t index);
  /// One for each record.
  static std::vector<Outcome> expand(std::string_view encoded);

 private:
  void close_run();

  std::string encoded_;
  Run current_;
  std::uint64_t length_ = 0;
};

}  // namespace flexi::pipeline
