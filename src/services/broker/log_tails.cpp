// SPDX-License-Identifier: Apache-2.0
#include "services/broker/log_tails.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <deque>
#include <map>
#include <unordered_set>

#include "runtime/async/completion.hpp"
#include "runtime/text/json.hpp"

namespace flexi::services::broker {

namespace asio = boost::asio;
using core::Reply;
using core::Result;
using Clock = std::chrono::steady_clock;

namespace {

/// Ids of the newest entries: one process may be found by two addresses, and then tells everything twice, at about the same time.
class Newest {
 public:
  /// @return whether the entry is new; what is no entry always is
  bool add(const std::string& event) {
    constexpr std::string_view kBegin = "{\"id\":\"";  // as our loggers write them; an id needs no escape
    if (!event.starts_with(kBegin)) return true;
    auto id = event.substr(kBegin.size(), event.find('"', kBegin.size()) - kBegin.size());
    if (!seen_.insert(id).second) return false;
    order_.push_back(std::move(id));
    if (order_.size() > kMost) {
      seen_.erase(order_.front());
      order_.pop_front();
    }
    return true;
  }

 private:
  static constexpr std::size_t kMost = 2000;
  std::unordered_set<std::string> seen_;
  std::deque<std::string> order_;
};

}  // namespace

/// One reader's. All but `events` and `left` belongs to the executor's thread.
struct LogTails::Tail {
  Tail(core::Request r, asio::any_io_executor executor, const LogTailsOptions& options) : request(std::move(r)), events(options.buffer), changed(executor) {}

  enum class State { opening, followed, failed };
  std::size_t count(State state) const {
    return static_cast<std::size_t>(std::count_if(replicas.begin(), replicas.end(), [state](auto& replica) { return replica.second == state; }));
  }
  /// The reader finds in the list what this stream does not have.
  void tell(const std::string& because) {
    runtime::JsonWriter json;
    json.begin_object().key("dropped").raw("null").field("because", because).end_object();
    events.push(std::make_shared<const std::string>(json.take()));
    told_at = Clock::now();
  }

  const core::Request request;
  runtime::EventBuffer events;
  std::atomic<bool> left{false};
  std::shared_ptr<runtime::Completion<void>> begun;  ///< who waits for the stream; null: it runs
  std::map<std::string, State> replicas;             ///< by address
  Newest newest;
  std::optional<core::Error> failure;  ///< the last; one that trying again would not change stays
  Clock::time_point told_at = Clock::now();
  bool unsettled = false;  ///< since then a replica was missing
  asio::steady_timer changed;
};

class LogTails::Stream final : public core::EventStream {
 public:
  Stream(std::shared_ptr<Tail> tail, std::atomic<std::size_t>& readers) : tail_(std::move(tail)), readers_(readers) { ++readers_; }
  ~Stream() override {
    tail_->left = true;
    --readers_;
  }
  core::awaitable<Result<std::optional<std::string>>> next(core::CallContext context) override { return tail_->events.next(std::move(context)); }

 private:
  std::shared_ptr<Tail> tail_;
  std::atomic<std::size_t>& readers_;
};

LogTails::LogTails(FindReplicas replicas, asio::any_io_executor executor, runtime::LogSink& log, LogTailsOptions options)
    : replicas_(std::move(replicas)), options_(options), scope_(std::move(executor), "log tails", log) {}

core::awaitable<Result<Reply>> LogTails::handle(core::Request request, core::CallContext) {
  if (readers_ >= options_.readers) co_return core::overloaded("too many readers follow the log already");
  auto tail = std::make_shared<Tail>(std::move(request), scope_.executor(), options_);
  auto stream = std::make_unique<Stream>(tail, readers_);  // now: whoever leaves while it begins has left
  auto start = [this, &tail](std::shared_ptr<runtime::Completion<void>> begun) {
    asio::post(scope_.executor(), [this, tail, begun = std::move(begun)]() mutable {
      if (stopping_) return begun->complete(core::unavailable("the broker is stopping"));
      tail->begun = std::move(begun);
      scope_.spawn(lead(std::move(tail)));
    });
  };
  auto begun = co_await runtime::wait_for_completion<void>(std::move(start), core::cancelled("the reader disconnected"));
  if (!begun) co_return begun.error();
  Reply reply;
  reply.message = "ok";
  reply.events = std::move(stream);
  co_return reply;
}

/// Follows every replica that there is, until the reader leaves or none is left.
core::awaitable<void> LogTails::lead(std::shared_ptr<Tail> tail) {
  boost::system::error_code ignored;
  for (auto next_look = Clock::now(); !tail->left;) {
    if (Clock::now() >= next_look) {
      co_await look(tail);
      next_look = Clock::now() + options_.look_again;
    }
    const bool opening = tail->count(Tail::State::opening) > 0;
    const bool followed = tail->count(Tail::State::followed) > 0;
    if (tail->begun && !opening && !followed) {
      std::exchange(tail->begun, nullptr)->complete(tail->failure.value_or(core::unavailable("no logger can be followed")));
      break;
    }
    if (tail->begun && !opening) {
      std::exchange(tail->begun, nullptr)->complete(core::ok());
      tail->failure.reset();
    }
    const bool missing = tail->count(Tail::State::followed) < tail->replicas.size();
    tail->unsettled |= missing;
    if (tail->unsettled && Clock::now() - tail->told_at >= options_.remind_after) {
      tail->tell("not every logger could be followed");
      tail->unsettled = missing;
    }
    tail->changed.expires_at(next_look);
    co_await tail->changed.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

/// Begins to follow those who are new, and again those who failed; forgets those who failed and are not there any more.
core::awaitable<void> LogTails::look(std::shared_ptr<Tail> tail) {
  auto found = co_await replicas_(core::CallContext::with_timeout(options_.open_timeout));
  if (!found) {
    if (tail->replicas.empty()) tail->failure = found.error();
    co_return;  // a name server that fails for a moment ends no stream
  }
  std::erase_if(tail->replicas, [](auto& replica) { return replica.second == Tail::State::failed; });
  for (auto& replica : found.value())
    if (tail->replicas.emplace(replica.address, Tail::State::opening).second) scope_.spawn(follow(tail, std::move(replica)));
}

core::awaitable<void> LogTails::follow(std::shared_ptr<Tail> tail, Replica replica) {
  const auto address = replica.address;
  const auto end = [&](core::Error why) {
    tail->replicas[address] = Tail::State::failed;
    if (!tail->failure || core::is_transient(tail->failure->kind)) tail->failure = std::move(why);
    // At once: a look that is due just now would find the replica again, and the stream would go on after a gap.
    if (!tail->begun && tail->count(Tail::State::followed) == 0) {
      tail->events.close(*tail->failure);
      tail->left = true;
    }
    tail->changed.cancel();
  };
  auto reply = co_await replica.handler->handle(tail->request, core::CallContext::with_timeout(options_.open_timeout));
  if (!reply) co_return end(reply.error());
  if (!reply.value().events) co_return end(core::internal("internal error", address + " did not return a stream"));
  tail->replicas[address] = Tail::State::followed;
  if (!tail->begun) tail->tell("the logger at " + address + " is followed from now on");
  tail->changed.cancel();
  while (!tail->left) {
    // Briefly: a reader that has left is noticed between two waits.
    auto event = co_await reply.value().events->next(core::CallContext::with_timeout(options_.look_again));
    if (event && event.value()) {
      if (tail->newest.add(*event.value())) tail->events.push(std::make_shared<const std::string>(std::move(*event.value())));
    } else if (event || event.error().kind != core::ErrorKind::deadline_exceeded) {
      tail->unsettled = true;  // it may still store what it had in hand
      if (tail->count(Tail::State::followed) > 1) tail->tell("the logger at " + address + " is not followed any more");
      co_return end(event ? core::unavailable("the logger has ended its stream") : event.error());
    }
  }
}

core::awaitable<void> LogTails::stop() {
  auto work = [](LogTails* self) -> core::awaitable<void> {
    self->stopping_ = true;
    self->scope_.cancel();
    co_await self->scope_.join();
  };
  co_await asio::co_spawn(scope_.executor(), work(this), asio::use_awaitable);
}

}  // namespace flexi::services::broker
