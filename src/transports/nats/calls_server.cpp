// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <condition_variable>
#include <unordered_set>

#include "runtime/async/task_scope.hpp"
#include "transports/json_rpc.hpp"
#include "transports/nats/calls.hpp"
#include "transports/nats/inbox.hpp"
#include "transports/nats/messenger.hpp"
#include "transports/running_calls.hpp"

namespace flexi::transports::nats {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

namespace {

constexpr milliseconds kTick{20}, kRoom{10}, kFirstConnection{2'000};
/// After such silence a reader is asked whether he is still there.
constexpr std::chrono::seconds kEventPause{1}, kSilence{5};
constexpr std::size_t kMostUnsentBytes = 16 << 20;

/// What all shards of a server share.
struct Shared {
  NatsServerOptions options;
  House house;
  Handlers handlers;
  runtime::LogSink& log;
  runtime::Metrics::Counter answered, failed;
  std::string inbox;  ///< of the server's own: calls of its process, and what readers of events say
  std::unique_ptr<Messenger> messenger{};
  std::atomic<std::uint64_t> followed{0};
  std::atomic<bool> draining{false};

  void answer(const std::string& reply, const std::string& id, std::string_view message, std::string_view ignored,
              const Result<core::Reply>& result) {
    (result ? answered : failed).add(1);
    if (reply.empty()) return;  // nobody waits for it
    auto text = json_rpc::answer_text(id, message, ignored, result);
    if (const auto most = messenger->most_bytes(); text.size() > most)
      text = json_rpc::answer_text(id, message, {},
                                   core::invalid_argument("the answer has " + std::to_string(text.size()) +
                                                          " bytes, but the NATS server's limit is " +
                                                          std::to_string(most) +
                                                          ": request less data, or use another transport"));
    messenger->say({.subject = reply, .text = std::move(text)});
  }
};

/// The calls of one shard.
/// Lifetime/threads: the shard's thread, once it is made
class Shard {
 public:
  Shard(asio::any_io_executor executor, Shared& shared)
      : shared_(shared), scope_(std::move(executor), "calls by NATS", shared.log), calls_(scope_),
        ticker_(scope_.executor()) {}

  const asio::any_io_executor& executor() const { return scope_.executor(); }

  void begin(json_rpc::Call call, std::string id, std::string reply) {
    if (static_cast<std::int64_t>(calls_.size()) >= shared_.options.max_calls) {
      auto error = core::overloaded("too many requests are being handled");
      error.retry_after = std::chrono::seconds(1);
      return shared_.answer(reply, id, call.request.id.str(), {}, error);
    }
    auto done = [this, id = std::move(id), reply = std::move(reply), action = call.request.action,
                 message = call.request.id.str(), ignored = std::move(call.ignored), trace = call.context.trace,
                 own_call = call.own_call](Result<core::Reply> result) {
      if (!result) log_failure(shared_.log, {action, message, trace, own_call}, result.error());
      shared_.answer(reply, id, message, ignored, result);
      if (result && result.value().events && !reply.empty())
        scope_.spawn(follow(id, reply, std::move(result.value().events)));
    };
    calls_.begin(*call.handler, std::move(call.request), std::move(call.context), std::move(done));
    if (!std::exchange(ticking_, true)) scope_.spawn(tick());
  }

  /// The reader of events does not want them any more, or is gone.
  void leave(std::uint64_t number) { followed_.erase(number); }

  asio::awaitable<void> stop(Clock::time_point until) {
    stop_at_ = until;
    ticker_.cancel();
    co_await scope_.join();
  }

 private:
  asio::awaitable<void> tick() {
    while (calls_.size() > 0) {
      calls_.tick(Clock::now(), stop_at_);
      ticker_.expires_after(kTick);
      boost::system::error_code ec;
      co_await ticker_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
    }
    ticking_ = false;
  }

  asio::awaitable<void> follow(std::string id, std::string reply, std::unique_ptr<core::EventStream> events) {
    const auto number = ++shared_.followed;
    followed_.insert(number);
    auto said_at = Clock::now();
    const auto say = [&](std::string text) {
      said_at = Clock::now();
      shared_.messenger->say({.subject = reply, .reply = numbered(shared_.inbox, number), .text = std::move(text)});
    };
    for (bool over = false; !over && followed_.contains(number);) {
      if (shared_.messenger->unsent() > kMostUnsentBytes) {
        asio::steady_timer room(executor(), kRoom);
        co_await room.async_wait(asio::use_awaitable);
        continue;
      }
      auto event = co_await events->next(core::CallContext::with_timeout(kEventPause));
      const bool silent = !event && event.error().kind == core::ErrorKind::deadline_exceeded;
      if (silent && shared_.draining) event = core::unavailable("the server is stopping");
      over = event ? !event.value() : !silent || shared_.draining;
      if (over) say(json_rpc::end_text(id, event ? nullptr : &event.error()));
      else if (event) say(json_rpc::event_text(id, *event.value()));
      else if (Clock::now() >= said_at + kSilence) say({});
    }
    followed_.erase(number);
  }

  Shared& shared_;
  runtime::TaskScope scope_;
  RunningCalls calls_;
  asio::steady_timer ticker_;
  std::unordered_set<std::uint64_t> followed_;  ///< whose events somebody reads
  Clock::time_point stop_at_ = Clock::time_point::max();
  bool ticking_ = false;
};

class CallsServer final : public core::Server {
 public:
  CallsServer(NatsServerOptions options, const Ingress& ingress, nats::Server server)
      : name_(server.name), subject_(server.subject), shards_of_process_(ingress.process.shards),
        shared_{.options = options,
                .house = house_of(ingress, kVia, options.default_timeout, options.max_timeout),
                .handlers = {ingress.broker, ingress.services, ingress.added},
                .log = ingress.process.log,
                .answered = counter(ingress.process, "ok"),
                .failed = counter(ingress.process, "error"),
                .inbox =
                    ingress.process.process_key.empty() ? new_inbox() : inbox_of_process(ingress.process.process_key)} {
    for (unsigned i = 0; i < shards_of_process_.size(); ++i)
      shards_.push_back(std::make_unique<Shard>(shards_of_process_.executor(i), shared_));
    auto hear = [this](Telegram telegram) { take(std::move(telegram)); };
    auto changed = [this](const Result<void>&) {
      std::lock_guard lock(mutex_);
      tried_ = true;
      changed_.notify_all();
    };
    const std::vector<Hearing> hearings{{.subject = subject_, .shared = true}, {.subject = shared_.inbox + ".*"}};
    shared_.messenger =
        std::make_unique<Messenger>(std::move(server), hearings, std::move(hear), std::move(changed), shared_.log);
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kFirstConnection, [this] { return tried_; });
  }

  std::string endpoint() const override { return name_; }

  core::awaitable<void> stop(core::StopOptions options) override {
    const auto until = Clock::now() + options.grace;
    shared_.draining = true;
    shared_.messenger->leave_shared();
    for (auto& shard : shards_) co_await asio::co_spawn(shard->executor(), shard->stop(until), asio::use_awaitable);
    shared_.messenger->end();
    // What came last was posted, and is refused there.
    for (auto& shard : shards_) co_await asio::co_spawn(shard->executor(), shard->stop(until), asio::use_awaitable);
  }

 private:
  static runtime::Metrics::Counter counter(const Process& process, const char* outcome) {
    return process.metrics.counter("flexi_nats_calls_total", "Calls over NATS answered, by outcome",
                                   {{"outcome", outcome}});
  }

  /// On the library's thread.
  void take(Telegram telegram) {
    const bool own = telegram.subject != subject_;
    if (const auto number = own ? number_of(telegram.subject) : 0; number > 0) {
      for (auto& shard : shards_) asio::post(shard->executor(), [&shard = *shard, number] { shard.leave(number); });
      return;
    }
    auto& [subject, reply, text, to_services, unheard] = telegram;
    json_rpc::Caller caller{.house = shared_.house,
                            .max_payload_bytes = static_cast<std::size_t>(shared_.options.max_payload_bytes),
                            .handlers = shared_.handlers};
    if (caller.handlers.broker && !to_services) caller.handlers.services = nullptr;
    std::string id;
    auto call = json_rpc::read_call(text, caller, id);
    if (shared_.draining) return shared_.messenger->say({.subject = reply, .text = json_rpc::farewell_text(id)});
    if (!call) return shared_.answer(reply, id, {}, {}, call.error());
    if (!call.value().cancelled.empty()) return;  // a call ends by its own time
    auto& shard = *shards_[next_++ % shards_.size()];
    asio::post(shard.executor(),
               [&shard, call = std::move(call).value(), id = std::move(id), reply = std::move(reply)]() mutable {
                 shard.begin(std::move(call), std::move(id), std::move(reply));
               });
  }

  const std::string name_, subject_;
  runtime::Shards& shards_of_process_;
  Shared shared_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::atomic<std::size_t> next_{0};
  std::mutex mutex_;
  std::condition_variable changed_;
  bool tried_ = false;
};

}  // namespace

Result<std::unique_ptr<core::Server>> serve(NatsServerOptions options, Ingress ingress) {
  FLEXI_TRY(auto server, server_of(options.listen));
  return std::make_unique<CallsServer>(std::move(options), ingress, std::move(server));
}

}  // namespace flexi::transports::nats
