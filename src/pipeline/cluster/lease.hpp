// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// A lease as its holder sees it. The journal's fence decides what is committed; this only keeps a former holder from
/// doing needless or repeated work.
/// Lifetime/threads: any thread
class Lease {
 public:
  /// @param valid_until of the process, renewed by its heartbeats; outlives the lease
  Lease(core::LeaseRow row, const std::atomic<core::Timestamp>& valid_until)
      : row_(std::move(row)), valid_until_(valid_until) {}

  const core::LeaseRow& row() const { return row_; }
  /// Whether no other process can have taken it yet.
  bool is_valid(core::Timestamp now) const { return !forfeited_ && now < valid_until_.load(); }
  bool is_forfeited() const { return forfeited_; }
  /// Its task commits nothing more, and is started again from the journal under a new token, here or elsewhere.
  void forfeit() { forfeited_ = true; }

 private:
  const core::LeaseRow row_;
  const std::atomic<core::Timestamp>& valid_until_;
  std::atomic<bool> forfeited_ = false;
};

/// A commit that was fenced cannot succeed, and one whose outcome is unknown must not be repeated.
inline bool forfeits_lease(const core::Error& commit_error) {
  return commit_error.kind == core::ErrorKind::conflict || commit_error.sent == core::Sent::maybe;
}

}  // namespace flexi::pipeline
