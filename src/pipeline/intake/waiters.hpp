// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>

#include "core/journal.hpp"
#include "pipeline/spec.hpp"

namespace flexi::pipeline {

/// The callers of one action that wait until their record is stored.
/// Lifetime/threads: any thread
class Waiters {
 public:
  void add(core::Offset offset, core::Timestamp deadline, RequestTarget::Done done);
  /// Answers all that wait for this record, if any.
  void answer(core::Offset offset, const core::Result<core::Reply>& result);
  /// Answers those whose deadline is not after `now` with deadline_exceeded.
  void expire(core::Timestamp now);
  std::size_t size() const;
  /// In ascending order.
  std::vector<core::Offset> offsets() const;

  /// A sender has decided to drop this record, so a caller who repeats its id must not rely on it. answer() clears the
  /// mark.
  void mark_abandoned(core::Offset offset);
  bool is_abandoned(core::Offset offset) const;

  /// While an ordered destination is failing, a new record could only queue behind the backlog, so its caller gets this
  /// error at once.
  void set_outage(std::optional<core::Error> error);
  std::optional<core::Error> outage() const;

 private:
  struct Waiter {
    core::Timestamp deadline;
    RequestTarget::Done done;
  };

  mutable std::mutex mutex_;
  std::multimap<core::Offset, Waiter> waiting_;
  std::set<core::Offset> abandoned_;
  std::optional<core::Error> outage_;
};

}  // namespace flexi::pipeline
