// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/recovering_connection.hpp"

#include <boost/asio/redirect_error.hpp>

#include "runtime/policies/backoff.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using core::Result;
using Clock = core::CallContext::Clock;

namespace {
constexpr auto kLong = std::chrono::milliseconds(std::chrono::hours(24));
constexpr auto kDeclarePause = std::chrono::seconds(1);
constexpr auto kPollPause = std::chrono::milliseconds(250);
}

void Health::report(const std::string& part, std::string why, const std::string& detail) {
  std::lock_guard lock(mutex_);
  auto [found, fresh] = parts_.try_emplace(part, "?");
  if (found->second != why) {
    if (!why.empty()) log_.warning("RabbitMQ can't be used", {{"part", part}, {"reason", why}, {"detail", detail}});
    else if (!fresh) log_.info("RabbitMQ is available again", {{"part", part}});
    found->second = std::move(why);
  }
  tell();
}

void Health::forget(const std::string& part) {
  std::lock_guard lock(mutex_);
  parts_.erase(part);
  if (!parts_.empty()) tell();
}

void Health::tell() {
  for (auto& [part, why] : parts_)
    if (!why.empty()) return readiness_.set_unready("rabbitmq", why);
  readiness_.set_ready("rabbitmq");
}

void Shared::end_visits() const {
  for (auto* visit : visits) visit->fail(core::unavailable("the service is stopping"));
}

RecoveringConnection::RecoveringConnection(asio::any_io_executor executor, Shared& shared, std::string name, RecoveryListener& user)
    : shared_(shared), name_(std::move(name)), user_(user), scope_(executor, "RabbitMQ connection", shared.log), timer_(executor) {
  shared_.health.report(name_, "still connecting to RabbitMQ");
}

void RecoveringConnection::start() {
  asio::post(scope_.executor(), [this] { scope_.spawn(run()); });
}

core::awaitable<void> RecoveringConnection::run() {
  co_await asio::this_coro::throw_if_cancelled(false);
  unsigned failures = 0;
  bool was_up_before = false;
  while (!stopping_) {
    Connection connection(scope_.executor(), shared_.endpoint, shared_.options, shared_.log, "flexiconnect " + name_);
    current_ = &connection;
    const auto known = fatal_.size();
    auto opened = co_await set_up(connection);
    if (!opened && fatal_.size() > known && !stopping_) {
      // Each time a declaration less: this ends.
      current_ = nullptr;
      co_await connection.finish();
      continue;
    }
    if (opened && !stopping_) {
      failures = 0;
      if (std::exchange(was_up_before, true)) shared_.events.count({EventKind::reconnected});
      user_.on_up();
      co_await keep(connection);
      const auto why = connection.why_over().value_or(core::unavailable("the service is stopping"));
      if (!stopping_) shared_.health.report(name_, why.message, why.detail);
      user_.on_down(why, true);
    } else {
      ++failures;
      const auto why = opened ? core::unavailable("the service is stopping") : opened.error();
      // Said before anybody is answered: who asks why finds it.
      if (!stopping_) shared_.health.report(name_, why.message, why.detail);
      user_.on_down(why, false);
    }
    current_ = nullptr;
    co_await connection.finish();
    if (!stopping_) co_await pause(failures);
  }
}

/// RabbitMQ 3.10 may answer INTERNAL_ERROR when several connections create the same quorum queue at once, so the others wait for the first.
core::awaitable<bool> RecoveringConnection::claim_first_declaration() {
  for (const auto until = Clock::now() + shared_.options.handshake_timeout; !stopping_ && Clock::now() < until;) {
    auto state = Shared::Declaration::due;
    if (shared_.first_declaration.compare_exchange_strong(state, Shared::Declaration::running)) co_return true;
    if (state == Shared::Declaration::done) break;
    timer_.expires_after(std::chrono::milliseconds(2));
    boost::system::error_code ignored;
    co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
  co_return false;
}

core::awaitable<Result<void>> RecoveringConnection::set_up(Connection& connection) {
  auto opened = co_await connection.open();
  if (!opened) co_return opened.error();
  const bool is_first = co_await claim_first_declaration();
  auto declared = co_await shared_.topology.declare(connection, kTopologyChannel, fatal_);
  if (is_first) shared_.first_declaration = declared ? Shared::Declaration::done : Shared::Declaration::due;
  if (!declared) co_return declared.error();
  problems_ = std::move(declared).value();
  declared_at_ = Clock::now();
  again_ = false;
  auto ready = co_await user_.on_connected(connection, problems_);
  if (!ready) co_return ready.error();
  report();
  co_return core::ok();
}

/// Until the connection is over; looks again, now and then, at what stood in the way.
core::awaitable<void> RecoveringConnection::keep(Connection& connection) {
  while (!connection.over() && !stopping_) {
    const auto soonest = std::chrono::ceil<std::chrono::milliseconds>(declared_at_ + kDeclarePause - Clock::now());
    const bool trouble = !problems_.empty() || !user_.own_problems().empty();
    const auto timeout = again_ ? std::max(soonest, std::chrono::milliseconds(0)) : trouble ? shared_.options.recheck : kLong;
    const bool polls = user_.needs_polling();
    co_await connection.wait_over(polls ? std::min(timeout, kPollPause) : timeout);
    if (polls && !connection.over() && !stopping_) {
      if (const auto polled = co_await user_.poll(connection); !polled) connection.fail(polled.error());
      else report();
      if (!again_ && Clock::now() < declared_at_ + shared_.options.recheck) continue;
    }
    if (connection.over() || stopping_ || !(again_ || trouble)) continue;
    if (again_ && Clock::now() < declared_at_ + kDeclarePause) continue;
    again_ = false;
    if (!fatal_.empty()) co_await try_fatal();
    if (connection.over() || stopping_) continue;
    declared_at_ = Clock::now();
    auto declared = co_await shared_.topology.declare(connection, kTopologyChannel, fatal_);
    if (!declared || (declared.value() == problems_ && user_.own_problems().empty())) continue;
    problems_ = std::move(declared).value();
    co_await user_.on_problems(problems_);
    report();
  }
}

/// What costs connections may do so to one that nobody uses.
core::awaitable<void> RecoveringConnection::try_fatal() {
  for (auto& [name, problem] : Problems(fatal_)) {
    auto others = fatal_;
    others.erase(name);
    Connection probe(scope_.executor(), shared_.endpoint, shared_.options, shared_.log, "flexiconnect " + name_ + " declares");
    probe_ = &probe;
    auto opened = co_await probe.open();
    if (opened && !stopping_ && co_await shared_.topology.declare(probe, kTopologyChannel, others)) fatal_.erase(name);
    probe_ = nullptr;
    co_await probe.finish();
    if (stopping_) co_return;
  }
}

void RecoveringConnection::declare_again() {
  if (!std::exchange(again_, true) && current_) current_->wake_owner();
}

void RecoveringConnection::report() {
  auto problems = user_.own_problems();
  problems.insert(problems_.begin(), problems_.end());
  std::string all;
  for (auto& [name, problem] : problems) all.append(all.empty() ? "" : " | ").append(problem);
  shared_.health.report(name_, all);
}

core::awaitable<void> RecoveringConnection::pause(unsigned failures) {
  const auto& o = shared_.options;
  const runtime::policies::Backoff backoff{.first = o.reconnect_delay, .longest = o.max_reconnect_delay, .jitter = 0.5};
  timer_.expires_after(backoff.delay(std::int64_t{failures} + 1, std::uniform_real_distribution<double>(0, 0.5)(random_)));  // jitter only shortens it
  boost::system::error_code ignored;
  co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

core::awaitable<void> RecoveringConnection::stop() {
  stopping_ = true;
  timer_.cancel();
  if (probe_) probe_->fail(core::unavailable("the service is stopping"));
  if (current_) {
    current_->leave();
    // Still connecting: nobody to say good-bye to.
    if (!current_->over() && current_->version().empty()) current_->fail(core::unavailable("the service is stopping"));
  }
  co_await scope_.join();
  shared_.health.forget(name_);
}

}  // namespace flexi::queues::rabbitmq
