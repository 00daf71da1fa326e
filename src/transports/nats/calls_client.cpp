// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/steady_timer.hpp>
#include <unordered_map>

#include "drivers/wire/json_codec.hpp"
#include "runtime/async/completion.hpp"
#include "transports/driver_names.hpp"
#include "transports/followed_events.hpp"
#include "transports/json_rpc.hpp"
#include "transports/nats/calls.hpp"
#include "transports/nats/inbox.hpp"
#include "transports/nats/messenger.hpp"

namespace flexi::transports::nats {

namespace asio = boost::asio;
using core::Reply;
using core::Result;
using core::Sent;
using json_rpc::Answer;

namespace {

constexpr int kMostTries = 3;  ///< where a service that stops took the call, and did nothing

core::Error client_stopped() { return core::unavailable("the client has stopped"); }

class CallsClient final : public core::Client {
 public:
  CallsClient(NatsClientOptions options, const Process& process, Server server)
      : options_(options), token_(process.admin_token), process_key_(process.process_key), log_(process.log),
        server_(std::move(server)), inbox_(new_inbox()) {}
  ~CallsClient() override { end(); }

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    if (context.expired()) co_return core::deadline_exceeded("the request's deadline passed before it was sent");
    FLEXI_CO_TRY(check_utf8(request.payload));
    FLEXI_CO_TRY(co_await connected(context));
    for (int tries = 1;; ++tries) {
      auto answer = co_await ask(request, context);
      if (!answer) co_return answer.error();
      if (!answer.value().going_away || tries == kMostTries) co_return std::move(answer.value().reply);
    }
  }

  core::awaitable<void> stop(core::StopOptions options) override {
    stopping_ = true;
    asio::steady_timer timer(co_await asio::this_coro::executor);
    for (const auto until = std::chrono::steady_clock::now() + options.grace;
         calls_under_way() && std::chrono::steady_clock::now() < until;) {
      timer.expires_after(std::chrono::milliseconds(5));
      co_await timer.async_wait(asio::use_awaitable);
    }
    end();
  }

 private:
  using Waiting = std::shared_ptr<runtime::Completion<Answer>>;
  enum class State { unknown, up, down };

  bool calls_under_way() {
    std::lock_guard lock(mutex_);
    return !calls_.empty();
  }

  /// The first call connects, and the others wait with it.
  core::awaitable<Result<void>> connected(core::CallContext context) {
    {
      std::lock_guard lock(mutex_);
      if (stopping_) co_return client_stopped();
      if (!messenger_) open();
      if (state_ == State::up) co_return core::ok();
      if (state_ == State::down) co_return why_;
    }
    asio::steady_timer timer(co_await asio::this_coro::executor);
    auto start = [&](std::shared_ptr<runtime::Completion<void>> waiting) {
      std::lock_guard lock(mutex_);
      if (state_ != State::unknown) return waiting->complete(state_ == State::up ? Result<void>(core::ok()) : why_);
      end_at(timer, context, waiting, Sent::no);
      hoping_.push_back(std::move(waiting));
    };
    co_return co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(Sent::no));
  }

  void open() {
    auto hear = [this](Telegram telegram) { take(std::move(telegram)); };
    auto changed = [this](const Result<void>& attempt) { note(attempt); };
    messenger_ = std::make_unique<Messenger>(server_, std::vector<Hearing>{{inbox_ + ".*"}}, std::move(hear),
                                             std::move(changed), log_);
  }

  template <class T>
  static void end_at(asio::steady_timer& timer, const core::CallContext& context,
                     std::shared_ptr<runtime::Completion<T>> waiting, Sent sent) {
    if (!context.has_deadline()) return;
    timer.expires_at(context.deadline);
    timer.async_wait([waiting = std::move(waiting), sent](boost::system::error_code ec) {
      if (!ec) waiting->complete(runtime::cancelled_error(sent));
    });
  }

  core::awaitable<Result<Answer>> ask(const core::Request& request, const core::CallContext& context) {
    const auto number = ++last_;
    auto text = json_rpc::call_text(number, request, context, {token_, process_key_});
    const std::shared_ptr<FollowedEvents> events(request.action.ends_with(".tail") ? new FollowedEvents : nullptr);
    const Listed listed{*this, number};
    asio::steady_timer timer(co_await asio::this_coro::executor);
    auto start = [&](Waiting waiting) {
      end_at(timer, context, waiting, Sent::maybe);
      std::lock_guard lock(mutex_);
      if (state_ != State::up) return waiting->complete(stopping_ ? client_stopped() : why_);
      if (static_cast<std::int64_t>(calls_.size()) >= options_.max_calls) {
        auto error = core::overloaded("too many requests are waiting for the service");
        error.retry_after = std::chrono::seconds(1);
        return waiting->complete(std::move(error));
      }
      if (const auto most = messenger_->most_bytes(); text.size() > most)
        return waiting->complete(core::invalid_argument(
            "the payload is too large for the NATS server: including metadata, the limit is " + std::to_string(most) +
            " bytes"));
      calls_.emplace(number, std::move(waiting));
      if (events) events_.emplace(number, events);
      // Into this very process, past all others that share the subject.
      messenger_->say({.subject = process_key_.empty() ? server_.subject : numbered(inbox_of_process(process_key_), 0),
                       .reply = numbered(inbox_, number),
                       .text = std::move(text),
                       .to_services = true});
    };
    auto answer =
        co_await runtime::wait_for_completion<Answer>(std::move(start), runtime::cancelled_error(Sent::maybe));
    if (answer && answer.value().reply && events)
      answer.value().reply.value().events = std::make_unique<EventReader>(events);
    else if (events) events->left = true;
    co_return answer;
  }

  /// Nobody waits for it any more.
  struct Listed {
    CallsClient& client;
    std::uint64_t number;
    ~Listed() {
      std::lock_guard lock(client.mutex_);
      client.calls_.erase(number);
    }
  };

  void take(Telegram telegram) {
    const auto number = number_of(telegram.subject);
    std::lock_guard lock(mutex_);
    if (telegram.unheard)
      return answer(number, core::unavailable("the service can't be reached",
                                              server_.name + ": the subject has no subscribers"));
    // An event, or a look whether somebody waits for one, says where to leave.
    if (const auto found = events_.find(number);
        !telegram.reply.empty() && (found == events_.end() || found->second->left)) {
      events_.erase(number);
      return messenger_->say({.subject = std::move(telegram.reply), .text = json_rpc::cancel_text(number)});
    }
    auto read = json_rpc::read_answer(telegram.text);
    if (!read) return;  // of a stream, which has refused to keep the call
    if (read.value().kind == Answer::Kind::reply) return answer(number, std::move(read).value());
    const auto found = events_.find(number);
    if (found == events_.end()) return;
    if (read.value().kind == Answer::Kind::event)
      return found->second->buffer.push(std::make_shared<const std::string>(std::move(read.value().event)));
    found->second->buffer.close(read.value().reply ? std::nullopt : std::optional(read.value().reply.error()));
    events_.erase(found);
  }

  void answer(std::uint64_t number, Result<Answer> result) {
    if (auto call = calls_.extract(number)) call.mapped()->complete(std::move(result));
  }

  void note(const Result<void>& attempt) {
    std::lock_guard lock(mutex_);
    state_ = attempt ? State::up : State::down;
    if (!attempt) why_ = core::unavailable("the service can't be reached", attempt.error().message);
    for (auto& waiting : std::exchange(hoping_, {})) waiting->complete(attempt ? Result<void>(core::ok()) : why_);
    if (!attempt) fail_all(core::unavailable("the connection to the service broke", attempt.error().message));
  }

  void fail_all(core::Error error) {
    error.sent = Sent::maybe;
    for (auto& [number, waiting] : std::exchange(calls_, {})) waiting->complete(error);
    for (auto& [number, events] : std::exchange(events_, {})) events->buffer.close(error);
  }

  void end() {
    stopping_ = true;
    if (messenger_) messenger_->end();
    std::lock_guard lock(mutex_);
    state_ = State::down;
    why_ = client_stopped();
    for (auto& waiting : std::exchange(hoping_, {})) waiting->complete(client_stopped());
    fail_all(client_stopped());
  }

  const NatsClientOptions options_;
  const std::string token_, process_key_;
  runtime::LogSink& log_;
  const Server server_;
  const std::string inbox_;
  std::atomic<std::uint64_t> last_{0};
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, Waiting> calls_;
  std::unordered_map<std::uint64_t, std::shared_ptr<FollowedEvents>> events_;  ///< of the calls that go on
  std::vector<std::shared_ptr<runtime::Completion<void>>> hoping_;             ///< for a connection
  State state_ = State::unknown;
  core::Error why_;
  std::unique_ptr<Messenger> messenger_;  ///< made by the first call
};

}  // namespace

Result<std::unique_ptr<core::Client>> connect(NatsClientOptions options, Process process, const std::string& endpoint) {
  FLEXI_TRY(auto server, server_of(endpoint));
  return std::make_unique<CallsClient>(options, process, std::move(server));
}

}  // namespace flexi::transports::nats
