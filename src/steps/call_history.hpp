// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace flexi::steps {

/// Tells a message that breaks a service from a service that is broken, without repeating a successful call.
///
/// A call that has hung or failed is a suspect. It is isolated if the service has answered a call that was sent later,
/// and does not seem to have failed as a whole since. Only consecutive failures in isolation count against a message.
/// Lifetime/threads: one thread at a time
class CallHistory {
 public:
  /// Numbers the attempts in the order of sending, from 1.
  using Sequence = std::uint64_t;
  struct Strikes {
    std::int64_t failures = 0;
    std::int64_t hangs = 0;  ///< those of them that timed out while other calls were quick
  };

  Sequence next_sequence() { return ++sent_; }
  /// A rejection is an answer too.
  /// @param is_slow it took much of the time limit
  void record_answer(const std::string& id, Sequence sequence, bool is_slow);
  Strikes record_failure(const std::string& id, Sequence sequence, bool is_timeout);
  void forget(const std::string& id) { suspects_.erase(id); }

  bool is_service_failing() const;
  bool is_isolated(const std::string& id) const;
  /// 0 unless it is a suspect.
  Sequence last_failure(const std::string& id) const;

  /// Its message is part of the current run.
  void keep(const std::string& id);
  /// Forgets the suspects that were not.
  void end_run();

 private:
  struct Suspect {
    Sequence first = 0, last = 0;
    Strikes strikes{};
    bool is_kept = true;
  };

  std::map<std::string, Suspect> suspects_;
  Sequence sent_ = 0, last_answered_ = 0;
  std::size_t answers_ = 0;  ///< since the last run that left no suspects
  bool is_slow_ = false;
};

}  // namespace flexi::steps
