// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "runtime/config/options.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::services::authentication {

struct LockoutOptions {
  std::int64_t free_failures = 5;
  std::chrono::milliseconds first_delay{1'000};
  std::chrono::milliseconds max_delay{15 * 60 * 1'000};
  std::int64_t max_entries = 100'000;
  std::int64_t failures_per_client = 0;

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// Makes guessing slow. It counts by account and by where the guesses come from, so that a guesser locks out nobody but himself.
/// Lifetime/threads: any thread; outlives its attempts
class Lockout {
 public:
  using Clock = std::chrono::steady_clock;
  using Now = std::function<Clock::time_point()>;
  Lockout(LockoutOptions options, runtime::Metrics& metrics, Now now = Clock::now);

  /// The failures that all processes have stored for an account and a client.
  struct SharedCount {
    std::int64_t failures = 0;
    std::chrono::milliseconds age{};  ///< of the last
    Clock::time_point asked_at{};     ///< what this process counted later may be missing
  };

  /// One login under way. Destroyed without a word it counts as nothing.
  class Attempt {
   public:
    Attempt(Attempt&& other) noexcept : lockout_(other.lockout_), key_(std::move(other.key_)), refused_(other.refused_), must_wait_(other.must_wait_), running_(std::exchange(other.running_, false)) {}
    ~Attempt();
    /// Too early: whatever the password is, the answer is no. Refused attempts neither count nor prolong.
    bool refused() const { return refused_; }
    /// Refused only because the attempts under way may use up the free failures: begin again when one has ended.
    bool must_wait() const { return must_wait_; }
    void succeeded();
    /// @return the delay that begins with this failure, where one does
    std::optional<std::chrono::milliseconds> failed();
    /// After failed(): the failure is now part of the shared count.
    void shared();

   private:
    friend class Lockout;
    Attempt(Lockout* lockout, std::string key, bool refused) : lockout_(lockout), key_(std::move(key)), refused_(refused), running_(lockout != nullptr) {}
    Lockout* lockout_;  ///< null: it is not counted
    std::string key_;
    bool refused_, must_wait_ = false, running_;
  };
  /// @param account the same text for the same account
  /// @param client  an address as text; of IPv6 its first 64 bits count, which one household has to itself
  /// @param shared  replaces this process's count, unless that has failures which it lacks
  Attempt begin(std::string_view account, std::string_view client, std::optional<SharedCount> shared = {});

  std::size_t size() const;

 private:
  struct Entry {
    std::string key;
    std::int64_t failures = 0, under_way = 0, unshared = 0;
    Clock::time_point locked_until{}, shared_at{};
  };
  using Entries = std::list<Entry>;
  enum class Outcome { nothing, success, failure };
  std::optional<std::chrono::milliseconds> end(const std::string& key, Outcome outcome);
  void note_shared(const std::string& key);
  void adopt(Entry& entry, const SharedCount& shared, Clock::time_point now) const;
  Entry& entry_of(std::string key);
  void make_room();
  std::chrono::milliseconds delay_after(std::int64_t failures) const;

  const LockoutOptions options_;
  const Now now_;
  runtime::Metrics::Counter delays_;
  runtime::Metrics::Gauge tracked_;
  mutable std::mutex mutex_;
  Entries entries_;  ///< the one used last in front
  std::unordered_map<std::string_view, Entries::iterator> by_key_;  ///< views of the entries' keys
};

/// The part of an address that its owner can't change at will.
std::string network_of(std::string_view address);

}  // namespace flexi::services::authentication
