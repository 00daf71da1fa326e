// SPDX-License-Identifier: Apache-2.0
#include "transports/peer_connection.hpp"

#include "runtime/net/dial.hpp"

namespace flexi::transports {

namespace asio = boost::asio;

namespace {

// A peer from which nothing has come for as long as a call that now ends by its deadline is taken for dead.
constexpr std::chrono::seconds kStuck{2};

core::Error client_stopped() { return core::unavailable("the client has stopped"); }

}  // namespace

PeerConnection::Running::~Running() {
  --connection.running_;
  connection.used_at_ = Clock::now();
  connection.leave_if_unused();
}

core::awaitable<core::Result<void>> PeerConnection::ready() {
  if (state_ == State::up) co_return core::ok();
  if (state_ == State::ended) co_return core::unavailable("the connection to the service broke");
  if (state_ == State::fresh) {
    state_ = State::connecting;
    shared_.scope.spawn(run());
  }
  if (state_ != State::connecting)
    co_return state_ == State::up ? core::Result<void>(core::ok()) : core::unavailable("the service can't be reached");
  auto start = [this](std::shared_ptr<runtime::Completion<void>> waiting) { waiting_.push_back(std::move(waiting)); };
  co_return co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(core::Sent::no));
}

void PeerConnection::told(const core::Result<void>& result) {
  const auto waiting = std::exchange(waiting_, {});
  for (auto& one : waiting) one->complete(result);
}

asio::awaitable<void> PeerConnection::run() {
  const auto self = shared_from_this();
  co_await asio::this_coro::throw_if_cancelled(false);
  auto stream =
      co_await runtime::net::dial(shared_.scope.executor(), endpoint_,
                                  {.connect_timeout = shared_.options.connect_timeout, .trust = shared_.trust});
  if (!stream || leaving_) {
    down(leaving_ ? client_stopped() : stream.error());
    co_return;
  }
  co_await serve(std::move(stream).value());
}

void PeerConnection::up() {
  state_ = State::up;
  told(core::ok());
}

void PeerConnection::down(const core::Error& why) {
  state_ = State::ended;
  told(why);
}

/// Those whose calls have just failed still look at it.
asio::awaitable<void> PeerConnection::wait_for_calls() {
  while (running_ != 0) co_await asio::post(shared_.scope.executor(), asio::use_awaitable);
}

void PeerConnection::leave() {
  leaving_ = true;
  leave_if_unused();
}

void PeerConnection::leave_if_unused() {
  if (leaving_ && running_ == 0) close();
}

void PeerConnection::end() {
  leaving_ = true;
  close();
}

void PeerConnection::close_where_unused(Clock::time_point now) {
  if (state_ == State::up && running_ == 0 && now >= used_at_ + shared_.options.idle_timeout) leave();
}

void PeerConnection::expired(Clock::time_point began, Clock::time_point last_read) {
  if (last_read >= began || Clock::now() - began < kStuck) return;
  dead_ = true;
  end();
}

}  // namespace flexi::transports
