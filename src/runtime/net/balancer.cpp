// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/balancer.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <ranges>

#include "runtime/text/lists.hpp"

namespace flexi::runtime::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

std::vector<std::string> host_list(std::string_view hosts) {
  auto all = std::ranges::to<std::vector<std::string>>(runtime::split(hosts, ","));
  std::erase(all, "");
  return all;
}

/// A shorter wait is the caller's impatience, not the address's fault.
constexpr std::chrono::milliseconds kPatience{250};
/// How long a name server that does not answer may delay calls to stale addresses.
constexpr std::chrono::milliseconds kStaleWait{250};
/// A busy client starts a look-up within two resolve intervals.
constexpr int kStaleIntervals = 3;

}  // namespace

void BalancerOptions::describe(OptionVisitor& v) {
  using namespace std::chrono_literals;
  v.field("connect_timeout", connect_timeout, "Time to connect to an address before it is ejected", {.least = 20ms, .most = 1min});
  v.field("set_aside", set_aside, "How long a failing address is ejected at first; each further failure doubles it", {.least = 0, .most = 24h});
  v.field("max_set_aside", max_set_aside, "Longest time that an address is ejected", {.least = {set_aside, "set_aside"}, .most = 24h});
  v.field("failures", failures, "Consecutive failed calls after which an address is ejected; 0: only when it is unreachable", {.least = 0, .most = 1'000'000});
  v.field("resolve_interval", resolve_interval, "Interval between DNS lookups of a service's host name", {.least = 100ms, .most = 24h});
}

Balancer::Balancer(runtime::TaskScope& scope, BalancerOptions options, Authority peer, std::shared_ptr<PeerHealth> health, LookUp look_up)
    : scope_(scope), options_(options), hosts_(host_list(peer.host)), port_(peer.port),
      health_(health ? std::move(health) : std::make_shared<PeerHealth>(to_authority(peer), options.outliers())),
      look_up_(look_up ? std::move(look_up) : [this](std::string name) { return ask_system(std::move(name)); }),
      stale_wait_(scope.executor()) {
  std::vector<Endpoint> found;
  for (auto& host : hosts_) {
    error_code ec;
    const auto address = asio::ip::make_address(host, ec);
    if (ec) return;
    found.emplace_back(address, port_);
  }
  literal_ = true;
  replace(found);
}

core::awaitable<core::Result<void>> Balancer::ready() {
  if (!resolved_within(options_.resolve_interval)) begin_resolving();
  if (stale() && Clock::now() < stale_wait_.expiry()) {
    error_code woken;
    co_await stale_wait_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    const auto caller = co_await asio::this_coro::cancellation_state;
    if (caller.cancelled() != asio::cancellation_type::none) co_return runtime::cancelled_error(core::Sent::no);
  }
  if (!addresses_.empty()) co_return core::ok();
  auto start = [this](std::shared_ptr<runtime::Completion<void>> completion) { waiting_.push_back(std::move(completion)); };
  co_return co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(core::Sent::no));
}

bool Balancer::stale() const { return resolved_at_ && !resolved_within(kStaleIntervals * options_.resolve_interval); }

bool Balancer::resolved_within(std::chrono::milliseconds time) const { return resolved_at_ && Clock::now() - *resolved_at_ <= time; }

void Balancer::begin_resolving() {
  if (literal_ || resolving_) return;
  resolving_ = true;
  stale_wait_.expires_after(kStaleWait);
  scope_.spawn(resolve());
}

core::awaitable<std::vector<asio::ip::address>> Balancer::ask_system(std::string name) {
  tcp::resolver resolver(scope_.executor());
  error_code ec;
  auto results = co_await resolver.async_resolve(name, std::to_string(port_), asio::redirect_error(asio::use_awaitable, ec));
  std::vector<asio::ip::address> found;
  if (!ec)
    for (auto& result : results) found.push_back(result.endpoint().address());
  co_return found;
}

core::awaitable<void> Balancer::resolve() {
  co_await asio::this_coro::throw_if_cancelled(false);
  std::vector<Endpoint> found;
  for (auto& host : hosts_)
    for (auto& address : co_await look_up_(host)) found.emplace_back(address, port_);
  if (addresses_.empty()) replace(found);  // who waits goes on; known tasks are not given up for their virtual address
  const auto waiting = std::exchange(waiting_, {});
  for (auto& completion : waiting) {
    if (addresses_.empty()) completion->complete(core::unavailable("the service can't be found", "no address for " + health_->peer()));
    else completion->complete(core::ok());
  }
  // Outside a swarm, the next look-up may be slow to fail.
  if (std::ranges::is_permutation(found, endpoints())) stale_wait_.expires_at({});
  // In a swarm the name itself is one virtual address; its tasks have one each.
  std::vector<Endpoint> tasks;
  for (auto& host : hosts_)
    if (host.find('.') == host.npos && host != "localhost")
      for (auto& address : co_await look_up_("tasks." + host)) tasks.emplace_back(address, port_);
  replace(tasks.empty() ? found : tasks);
  if (!addresses_.empty()) resolved_at_ = Clock::now();
  resolving_ = false;
  stale_wait_.expires_at({});
  for (auto& completion : std::exchange(refreshing_, {})) completion->complete(core::ok());
}

void Balancer::replace(const std::vector<Endpoint>& found) {
  if (found.empty()) return;  // a name server that fails for a moment doesn't make the peer unreachable
  std::vector<Address> fresh;
  for (auto& endpoint : found) {
    if (std::any_of(fresh.begin(), fresh.end(), [&](auto& known) { return known.endpoint == endpoint; })) continue;
    const auto* known = find(endpoint);
    fresh.push_back({endpoint, known ? known->health : health_->of(endpoint)});
  }
  addresses_ = std::move(fresh);
}

const Balancer::Address* Balancer::find(const Endpoint& endpoint) const {
  for (auto& address : addresses_)
    if (address.endpoint == endpoint) return &address;
  return nullptr;
}

Balancer::Endpoint Balancer::next() {
  const auto now = Clock::now();
  const Address* due_first = nullptr;
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    auto& address = addresses_[turn_++ % addresses_.size()];
    if (address.health->enter(now)) return address.endpoint;
    if (!due_first || address.health->due() < due_first->health->due()) due_first = &address;
  }
  return due_first->endpoint;
}

core::awaitable<void> Balancer::refreshed() {
  if (!resolved_within(options_.resolve_interval)) begin_resolving();
  if (!resolving_) co_return;
  auto start = [this](std::shared_ptr<runtime::Completion<void>> completion) { refreshing_.push_back(std::move(completion)); };
  (void)co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(core::Sent::no));
}

std::vector<Balancer::Endpoint> Balancer::endpoints() const {
  std::vector<Endpoint> all;
  for (auto& address : addresses_) all.push_back(address.endpoint);
  return all;
}

void Balancer::set_aside(const Endpoint& endpoint) {
  if (auto* address = find(endpoint)) address->health->unreachable(Clock::now());
  if (!resolved_within(options_.ask_again_after)) begin_resolving();
}

void Balancer::reached(const Endpoint& endpoint) {
  if (auto* address = find(endpoint)) address->health->connected(Clock::now());
}

void Balancer::report(const Endpoint& endpoint, const core::Result<core::Reply>& result, std::chrono::milliseconds allowed) {
  auto* address = find(endpoint);
  if (!address) return;
  address->health->called();
  if (result) return address->health->succeeded(Clock::now());
  switch (result.error().kind) {
    case core::ErrorKind::cancelled: return;  // its caller left
    case core::ErrorKind::deadline_exceeded:
      if (allowed < kPatience) return;
      [[fallthrough]];
    case core::ErrorKind::unavailable: break;
    default: return address->health->succeeded(Clock::now());  // it answered
  }
  const auto others = std::count_if(addresses_.begin(), addresses_.end(), [&](auto& other) { return &other != address && other.health->aside(); });
  address->health->failed(Clock::now(), static_cast<std::size_t>(others + 1) * 2 <= addresses_.size());
}

}  // namespace flexi::runtime::net
