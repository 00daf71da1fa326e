// SPDX-License-Identifier: Apache-2.0
#include "services/broker/log_tails.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>

#include "runtime/async/shards.hpp"

namespace flexi::services::broker {
namespace {

using namespace std::chrono_literals;
using core::Reply;
using core::Result;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

std::string entry(const std::string& id) { return "{\"id\":\"" + id + "\",\"name\":\"n\"}"; }

/// One logger with at most one reader.
class Logger final : public core::Handler {
 public:
  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext) override {
    std::lock_guard lock(mutex_);
    params = request.payload.get<core::Json>().text;
    if (refusal) co_return *refusal;
    reader_ = std::make_shared<runtime::EventBuffer>(runtime::EventBufferLimits{});
    Reply reply;
    reply.events = std::make_unique<Events>(reader_);
    co_return reply;
  }
  void stores(const std::string& id) { reader()->push(std::make_shared<const std::string>(entry(id))); }
  void breaks() { reader()->close(core::unavailable("the connection broke")); }
  bool is_read() const {
    std::lock_guard lock(mutex_);
    return reader_.use_count() > 1;
  }
  std::optional<core::Error> refusal;
  std::string params;

 private:
  class Events final : public core::EventStream {
   public:
    explicit Events(std::shared_ptr<runtime::EventBuffer> from) : from_(std::move(from)) {}
    core::awaitable<Result<std::optional<std::string>>> next(core::CallContext context) override { return from_->next(std::move(context)); }

   private:
    std::shared_ptr<runtime::EventBuffer> from_;
  };
  std::shared_ptr<runtime::EventBuffer> reader() const {
    std::lock_guard lock(mutex_);
    return reader_;
  }
  mutable std::mutex mutex_;
  std::shared_ptr<runtime::EventBuffer> reader_;
};

struct LogTailsTest : testing::Test {
  runtime::Shards shards{2};
  runtime::LogSink log{runtime::LogLevel::error, runtime::LogFormat::json};
  std::map<std::string, std::shared_ptr<Logger>> loggers{{"a:80", std::make_shared<Logger>()}, {"b:80", std::make_shared<Logger>()}};
  std::mutex mutex;  ///< of who is there
  std::vector<std::string> there{"a:80", "b:80"};
  LogTails tails{[this](core::CallContext) { return find(); }, shards.executor(1), log, {.open_timeout = 5s, .look_again = 5ms, .remind_after = 1h}};

  ~LogTailsTest() override { shards.run(tails.stop()); }

  core::awaitable<Result<std::vector<Replica>>> find() {
    std::lock_guard lock(mutex);
    std::vector<Replica> found;
    for (auto& address : there) found.push_back({address, loggers.at(address)});
    if (found.empty()) co_return core::unavailable("the service can't be found");
    co_return found;
  }
  void now_there(std::vector<std::string> addresses) {
    std::lock_guard lock(mutex);
    there = std::move(addresses);
  }
  template <class T>
  T wait(core::awaitable<T> work) {
    std::optional<T> result;
    shards.run([](core::awaitable<T> w, std::optional<T>& out) -> core::awaitable<void> { out.emplace(co_await std::move(w)); }(std::move(work), result));
    return std::move(*result);
  }
  Result<Reply> tail() {
    core::Request request;
    request.action = "logs.tail";
    request.payload = core::Json{R"({"name":"n"})"};
    return wait(tails.handle(std::move(request), {}));
  }
  /// The next event, or how there is none.
  std::string next(core::EventStream& events, std::chrono::milliseconds time = 20s) {
    auto event = wait(events.next(core::CallContext::with_timeout(time)));
    if (!event) return event.error().message;
    return event.value().value_or("end");
  }
};

TEST_F(LogTailsTest, AllReplicasAreOneStreamAndEachEntryComesOnce) {
  auto reply = tail();
  ASSERT_TRUE(reply);
  auto& events = *reply.value().events;
  EXPECT_EQ(loggers["b:80"]->params, R"({"name":"n"})");
  loggers["a:80"]->stores("1");
  loggers["b:80"]->stores("2");
  loggers["b:80"]->stores("1");
  loggers["b:80"]->stores("3");
  EXPECT_THAT((std::vector{next(events), next(events), next(events)}), UnorderedElementsAre(entry("1"), entry("2"), entry("3")));
  EXPECT_EQ(next(events, 0ms), "no event came in time");
}

TEST_F(LogTailsTest, OneThatBreaksLeavesAndComesBackAndTheReaderIsToldOfBoth) {
  auto reply = tail();
  auto& events = *reply.value().events;
  loggers["a:80"]->refusal = core::unavailable("down");
  loggers["a:80"]->breaks();
  EXPECT_EQ(next(events), R"({"dropped":null,"because":"the logger at a:80 is not followed any more"})");
  loggers["b:80"]->stores("1");
  EXPECT_EQ(next(events), entry("1"));
  {
    // It is being asked all the time.
    std::lock_guard lock(mutex);
    loggers["a:80"] = std::make_shared<Logger>();
  }
  EXPECT_EQ(next(events), R"({"dropped":null,"because":"the logger at a:80 is followed from now on"})");
  loggers["a:80"]->stores("2");
  EXPECT_EQ(next(events), entry("2"));
}

TEST_F(LogTailsTest, ANewReplicaJoins) {
  now_there({"a:80"});
  auto reply = tail();
  auto& events = *reply.value().events;
  now_there({"a:80", "b:80"});
  EXPECT_THAT(next(events), HasSubstr("b:80 is followed from now on"));
  loggers["b:80"]->stores("1");
  EXPECT_EQ(next(events), entry("1"));
}

TEST_F(LogTailsTest, WithTheLastItEndsAsThatEnded) {
  now_there({"a:80"});
  auto reply = tail();
  auto& events = *reply.value().events;
  loggers["a:80"]->stores("1");
  loggers["a:80"]->breaks();
  EXPECT_EQ(next(events), entry("1"));
  EXPECT_EQ(next(events), "the connection broke");
  EXPECT_EQ(next(events), "the connection broke") << "for good";
}

TEST_F(LogTailsTest, WhereOneCanBeFollowedThereIsAStream) {
  loggers["a:80"]->refusal = core::unavailable("down");
  auto reply = tail();
  ASSERT_TRUE(reply);
  loggers["b:80"]->stores("1");
  EXPECT_EQ(next(*reply.value().events), entry("1"));
}

TEST_F(LogTailsTest, WhereNoneCanTheirErrorSaysWhy) {
  loggers["a:80"]->refusal = core::invalid_argument("trace must be a trace id");
  loggers["b:80"]->refusal = core::unavailable("down");
  EXPECT_EQ(tail().error().message, "trace must be a trace id") << "not what trying again might mend";
  loggers["a:80"]->refusal = core::unavailable("down");
  EXPECT_EQ(tail().error().message, "down");
  now_there({});
  EXPECT_EQ(tail().error().message, "the service can't be found");
}

TEST_F(LogTailsTest, WhoLeavesIsFollowedByNobody) {
  auto reply = tail();
  EXPECT_TRUE(loggers["a:80"]->is_read());
  reply.value().events.reset();
  const auto until = std::chrono::steady_clock::now() + 20s;
  while (loggers["a:80"]->is_read() && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  EXPECT_FALSE(loggers["a:80"]->is_read());
}

TEST_F(LogTailsTest, BeyondTheLimitReadersAreRefusedUntilOneLeaves) {
  std::vector<Result<Reply>> readers;
  for (std::size_t i = 0; i < LogTailsOptions{}.readers; ++i) readers.push_back(tail());
  EXPECT_EQ(tail().error().kind, core::ErrorKind::overloaded);
  readers.pop_back();
  EXPECT_TRUE(tail());
}

struct ReminderTest : LogTailsTest {
  LogTails reminding{[this](core::CallContext) { return find(); }, shards.executor(1), log, {.open_timeout = 5s, .look_again = 5ms, .remind_after = 10ms}};
  ~ReminderTest() override { shards.run(reminding.stop()); }
};

TEST_F(ReminderTest, WhileOneIsMissingTheReaderIsToldAgainAndAgain) {
  loggers["a:80"]->refusal = core::overloaded("too many readers");
  core::Request request;
  request.payload = core::Json{};
  auto reply = wait(reminding.handle(std::move(request), {}));
  ASSERT_TRUE(reply);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(next(*reply.value().events), R"({"dropped":null,"because":"not every logger could be followed"})");
}

}  // namespace
}  // namespace flexi::services::broker
