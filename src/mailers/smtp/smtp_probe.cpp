// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_probe.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <optional>

#include "mailers/smtp/smtp_session.hpp"
#include "runtime/async/blocking_pool.hpp"

namespace flexi::mailers::smtp {

namespace asio = boost::asio;
using core::Result;

struct SmtpProbe::Impl {
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kPatience{30};  ///< some servers let everybody wait for their greeting

  Impl(SmtpOptions o, std::chrono::milliseconds f) : options(std::move(o)), fresh(f), session(options, stopping) {}
  ~Impl() { stopping = true; }

  std::optional<Result<void>> last() const {
    std::lock_guard lock(mutex);
    return answer;
  }
  /// The last answer, unless it is time for another.
  std::optional<Result<void>> known() const {
    std::lock_guard lock(mutex);
    if (!answer) return std::nullopt;
    const auto age = *answer ? fresh : answer->error().retry_after.value_or(fresh);
    return Clock::now() - answered_at < age ? answer : std::nullopt;
  }
  /// On the pool's thread. Who waited behind another gets the other's answer.
  Result<void> ask() {
    if (auto before = known()) return *before;
    auto said = session.check(kPatience);
    std::lock_guard lock(mutex);
    answer = said, answered_at = Clock::now();
    return said;
  }

  const SmtpOptions options;
  const std::chrono::milliseconds fresh;
  std::atomic<bool> stopping{false};
  SmtpSession session;
  mutable std::mutex mutex;
  std::optional<Result<void>> answer;
  Clock::time_point answered_at{};
  runtime::BlockingPool pool{{.name = "the SMTP server's check", .threads = 1, .queue_limit = 100}};  ///< last: its thread ends first
};

SmtpProbe::SmtpProbe(SmtpOptions options, std::chrono::milliseconds fresh) : impl_(std::make_unique<Impl>(std::move(options), fresh)) {}

SmtpProbe::~SmtpProbe() = default;

core::awaitable<Result<void>> SmtpProbe::ask(core::CallContext context) {
  using namespace asio::experimental::awaitable_operators;
  if (auto before = impl_->known()) co_return *before;
  asio::steady_timer timer(co_await asio::this_coro::executor, context.deadline);
  auto asking = impl_->pool.run([impl = impl_.get()] { return impl->ask(); }, core::CallContext());
  auto waiting = timer.async_wait(asio::as_tuple(asio::use_awaitable));
  auto first = co_await (std::move(asking) || std::move(waiting));
  if (first.index() == 0) co_return std::get<0>(std::move(first));
  if (auto before = impl_->last()) co_return *before;
  co_return core::unavailable("the SMTP server has not answered yet");
}

}  // namespace flexi::mailers::smtp
