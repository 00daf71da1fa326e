// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/lockout.hpp"

#include <algorithm>
#include <boost/asio/ip/address.hpp>

namespace flexi::services::authentication {

using namespace std::chrono_literals;

namespace {

namespace ip = boost::asio::ip;
using std::chrono::milliseconds;

// No account's e-mail is longer, so two longer ones may well be one.
constexpr std::size_t kMaxAccountBytes = 256, kMaxAddressBytes = 64;

}  // namespace

void LockoutOptions::describe(runtime::OptionVisitor& visitor) {
  visitor.field("free_failures", free_failures, "Failed logins of one account from one address before the next must wait; 0: no lockout", {.least = 0, .most = 1'000});
  visitor.field("first_delay", first_delay, "The first wait; each further failure doubles it", {.least = 1ms, .most = 1h});
  visitor.field("max_delay", max_delay, "The longest wait; after this long without a failure, the count is reset", {.least = {first_delay, "first_delay"}, .most = 24h});
  visitor.field("failures_per_client", failures_per_client, "Failed logins of all accounts that one IP address may make within max_delay; 0: no limit", {.least = 0, .most = 1'000'000});
  visitor.field("max_entries", max_entries, "Accounts and addresses that are remembered; beyond it the oldest is forgotten", {.least = 1'000, .most = 10'000'000, .audience = runtime::kInternal});
}

std::string network_of(std::string_view address) {
  boost::system::error_code ec;
  auto parsed = ip::make_address(std::string(address.substr(0, kMaxAddressBytes)), ec);
  if (ec) return std::string(address.substr(0, kMaxAddressBytes));
  if (parsed.is_v6() && parsed.to_v6().is_v4_mapped()) parsed = ip::make_address_v4(ip::v4_mapped, parsed.to_v6());
  if (parsed.is_v4()) return parsed.to_string();
  auto bytes = parsed.to_v6().to_bytes();
  std::fill(bytes.begin() + 8, bytes.end(), std::uint8_t(0));
  return ip::address_v6(bytes).to_string() + "/64";
}

Lockout::Lockout(LockoutOptions options, runtime::Metrics& metrics, Now now)
    : options_(options), now_(std::move(now)),
      delays_(metrics.counter("flexi_lockout_delays_total", "Failed logins after which the account must wait, as seen from that address")),
      tracked_(metrics.gauge("flexi_lockout_entries", "Accounts and addresses with failed logins that are remembered")) {}

Lockout::Attempt Lockout::begin(std::string_view account, std::string_view client, std::optional<SharedCount> shared) {
  if (options_.free_failures == 0) return {nullptr, {}, false};
  std::string key(account.substr(0, kMaxAccountBytes));
  key.append(1, '\n').append(network_of(client));
  std::lock_guard lock(mutex_);
  auto& entry = entry_of(key);
  const auto now = now_();
  if (now >= entry.locked_until + options_.max_delay && entry.under_way == 0) entry.failures = entry.unshared = 0;
  if (shared) adopt(entry, *shared, now);
  // Those under way may all fail: guesses at the same time are guesses all the same.
  const bool refused = now < entry.locked_until || (entry.under_way > 0 && entry.failures + entry.under_way >= options_.free_failures);
  if (refused) {
    Attempt attempt(nullptr, {}, true);
    attempt.must_wait_ = now >= entry.locked_until;
    return attempt;
  }
  ++entry.under_way;
  return {this, std::move(key), false};
}

void Lockout::adopt(Entry& entry, const SharedCount& shared, Clock::time_point now) const {
  if (shared.failures == entry.failures) return;  // this process's clock is steady, and the others' may differ
  // Another process may have seen a success since.
  if (entry.unshared == 0 && entry.shared_at < shared.asked_at) {
    entry.failures = 0;
    entry.locked_until = {};
  }
  if (shared.failures == 0) return;
  const auto delay = shared.failures >= options_.free_failures ? delay_after(shared.failures) : 0ms;
  entry.failures = std::max(entry.failures, shared.failures);
  entry.locked_until = std::max(entry.locked_until, now - shared.age + delay);
}

void Lockout::note_shared(const std::string& key) {
  std::lock_guard lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end() || found->second->unshared == 0) return;
  --found->second->unshared;
  found->second->shared_at = now_();
}

Lockout::Entry& Lockout::entry_of(std::string key) {
  if (auto found = by_key_.find(key); found != by_key_.end()) {
    entries_.splice(entries_.begin(), entries_, found->second);
    return entries_.front();
  }
  make_room();
  entries_.push_front({.key = std::move(key)});
  by_key_.emplace(entries_.front().key, entries_.begin());
  tracked_.set(static_cast<double>(entries_.size()));
  return entries_.front();
}

void Lockout::make_room() {
  if (static_cast<std::int64_t>(entries_.size()) < options_.max_entries) return;
  // Those under way are few, and in front.
  const auto last = std::find_if(entries_.rbegin(), entries_.rend(), [](auto& entry) { return entry.under_way == 0; });
  if (last == entries_.rend()) return;
  by_key_.erase(last->key);
  entries_.erase(std::next(last).base());
}

milliseconds Lockout::delay_after(std::int64_t failures) const {
  auto delay = options_.first_delay;
  for (auto i = options_.free_failures; i < failures && delay < options_.max_delay; ++i) delay *= 2;
  return std::min(delay, options_.max_delay);
}

std::optional<milliseconds> Lockout::end(const std::string& key, Outcome outcome) {
  std::lock_guard lock(mutex_);
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return std::nullopt;
  auto& entry = *found->second;
  --entry.under_way;
  if (outcome == Outcome::failure) ++entry.unshared;
  std::optional<milliseconds> delay;
  if (outcome == Outcome::failure && ++entry.failures >= options_.free_failures) {
    delay = delay_after(entry.failures);
    entry.locked_until = std::max(entry.locked_until, now_() + *delay);
    delays_.add();
  } else if (outcome == Outcome::failure) {
    entry.locked_until = std::max(entry.locked_until, now_());  // forgotten from here on
  } else if (outcome == Outcome::success) {
    entry.failures = entry.unshared = 0;
    entry.locked_until = {};
  }
  if (entry.failures == 0 && entry.under_way == 0) {
    const auto gone = found->second;
    by_key_.erase(found);
    entries_.erase(gone);
    tracked_.set(static_cast<double>(entries_.size()));
  }
  return delay;
}

std::size_t Lockout::size() const {
  std::lock_guard lock(mutex_);
  return entries_.size();
}

Lockout::Attempt::~Attempt() {
  if (running_) lockout_->end(key_, Outcome::nothing);
}

void Lockout::Attempt::succeeded() {
  if (std::exchange(running_, false)) lockout_->end(key_, Outcome::success);
}

std::optional<milliseconds> Lockout::Attempt::failed() {
  return std::exchange(running_, false) ? lockout_->end(key_, Outcome::failure) : std::nullopt;
}

void Lockout::Attempt::shared() {
  if (lockout_) lockout_->note_shared(key_);
}

}  // namespace flexi::services::authentication
