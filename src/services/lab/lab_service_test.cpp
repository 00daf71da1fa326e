// SPDX-License-Identifier: Apache-2.0
#include "services/lab/lab_service.hpp"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json.hpp>
#include <map>
#include <set>

#include "runtime/async/shards.hpp"

namespace flexi::services::lab {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using core::Reply, core::Result, core::Via;
using namespace std::chrono_literals;

/// Time that passes when everybody waits for it: a race of seconds takes none. One thread.
class VirtualTime {
 public:
  TimePoint now() const { return now_.load(); }
  core::awaitable<void> until(TimePoint time) {
    const auto mine = waiting_.insert(time);
    do {
      // Whoever can run does before time moves on.
      for (int turn = 0; turn < 4; ++turn) co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
      if (*waiting_.begin() == time) now_ = std::max(now(), time);
    } while (now() < time && (co_await asio::this_coro::cancellation_state).cancelled() == asio::cancellation_type::none);
    waiting_.erase(mine);
  }

 private:
  std::atomic<TimePoint> now_ = runtime::policies::steady_now();  ///< tests look at it from outside
  std::multiset<TimePoint> waiting_;
};

/// Takes as long as it is told for each message, keeps it under its trace, and counts.
class Broker final : public core::Handler {
 public:
  explicit Broker(VirtualTime& time) : time_(time) {}
  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    if (request.action == "logs.count") {
      ++asked;
      if (!counts) co_return core::unavailable("the store is away");
      const auto trace = runtime::JsonObject::parse(request.payload.get<core::Json>().text).value().required_string("trace").value();
      for (auto& [id, later] : late)
        if (id == trace && later > 0) --later, ++stored[id];
      co_return Reply{.message = "ok", .data = "{\"count\":" + std::to_string(stored[trace]) + "}"};
    }
    EXPECT_EQ(request.action, "log");
    callers.insert(context.caller);
    acks.insert(request.ack.value());
    EXPECT_TRUE(ids.insert(request.id.str()).second) << "each is a message of its own";
    at_once = std::max(at_once, ++running);
    co_await time_.until(time_.now() + takes[request.via]);
    --running;
    if (refused == request.via) co_return core::overloaded("too many requests at once");
    const auto trace = core::to_string(context.trace.trace_id);
    if (request.ack == core::Ack::accepted && late[trace] < 3) ++late[trace];  // the last ones come later
    else ++stored[trace];
    co_return Reply{.message = "logged"};
  }

  std::map<Via, std::chrono::milliseconds> takes;
  std::optional<Via> refused;
  bool counts = true;
  int asked = 0, running = 0, at_once = 0;
  std::map<std::string, int> stored, late;
  std::set<std::string> callers, ids;
  std::set<core::Ack> acks;

 private:
  VirtualTime& time_;
};

struct LabServiceTest : testing::Test {
  ~LabServiceTest() override { shards.run(lab->stop()); }

  Result<Reply> start(std::string params) {
    std::optional<Result<Reply>> result;
    auto work = [](core::Handler* handler, std::string text, std::optional<Result<Reply>>* out) -> core::awaitable<void> {
      core::Request request;
      request.action = core::actions::kLabRun;
      request.payload = core::Json{std::move(text)};
      core::CallContext context;
      context.caller = "admin";
      out->emplace(co_await handler->handle(std::move(request), std::move(context)));
    };
    shards.run(work(lab.get(), std::move(params), &result));
    return std::move(*result);
  }
  /// None where there is no more.
  /// @param cut the race may have been ended
  std::optional<json::object> next(core::EventStream& events, bool cut = false) {
    std::optional<json::object> event;
    auto work = [](core::EventStream* stream, bool may_fail, std::optional<json::object>* out) -> core::awaitable<void> {
      auto came = co_await stream->next(core::CallContext::with_timeout(30s));
      EXPECT_TRUE(came || may_fail);
      if (came && came.value()) *out = json::parse(*came.value()).as_object();
    };
    shards.run(work(&events, cut, &event));
    return event;
  }
  /// Every event of a race.
  std::vector<json::object> race(std::string params) {
    std::vector<json::object> all;
    auto reply = start(std::move(params));
    EXPECT_TRUE(reply) << reply.error().message;
    if (!reply) return all;
    while (auto event = next(*reply.value().events)) all.push_back(std::move(*event));
    return all;
  }
  static std::int64_t figure(const json::object& event, std::size_t way, const char* name) { return event.at("ways").at(way).at(name).to_number<std::int64_t>(); }

  runtime::Shards shards{1};
  VirtualTime time;
  Broker broker{time};
  LabOptions options;
  std::unique_ptr<LabService> lab = make();
  std::unique_ptr<LabService> make() {
    return std::make_unique<LabService>(options, LabPorts{.broker = [this]() -> core::Handler& { return broker; },
                                                          .check = {},
                                                          .executor = shards.executor(0),
                                                          .log = runtime::LogSink::none(),
                                                          .now = [this] { return time.now(); },
                                                          .wait_until = [this](TimePoint until) { return time.until(until); }});
  }
};

TEST_F(LabServiceTest, EachWayIsSentItsScheduleAndCountedByItsTrace) {
  broker.takes = {{Via::http, 4ms}, {Via::grpc, 1ms}};
  const auto events = race(R"({"ways":["http","grpc"],"rate":100,"seconds":2,"in_flight":4,"payload":{"name":"n","data":"four"}})");
  ASSERT_GE(events.size(), 2u);
  const auto& first = events.front();
  EXPECT_EQ(first.at("type"), "started");
  EXPECT_EQ(first.at("ways").at(0).at("via"), "http");
  const auto& last = events.back();
  EXPECT_EQ(last.at("type"), "done");
  for (std::size_t way : {0u, 1u}) {
    EXPECT_EQ(broker.stored[std::string(first.at("ways").at(way).at("trace_id").as_string())], 200);
    for (auto name : {"sent", "answered", "copies_stored"}) EXPECT_EQ(figure(last, way, name), 200) << name;
    for (auto name : {"errors", "missed", "unfinished"}) EXPECT_EQ(figure(last, way, name), 0) << name;
    EXPECT_EQ(figure(last, way, "bytes"), 1000);
    EXPECT_EQ(last.at("ways").at(way).at("buckets").as_array().size(), first.at("bounds_ms").as_array().size() + 1);
  }
  EXPECT_GT(last.at("ways").at(0).at("p50_ms").to_number<double>(), 3);
  EXPECT_LE(last.at("ways").at(1).at("p99_ms").to_number<double>(), 1);
  EXPECT_EQ(broker.callers, std::set<std::string>{"admin"});
}

TEST_F(LabServiceTest, AWayThatCantKeepTheRateShowsHowLongItsCallersWaited) {
  broker.takes = {{Via::http, 20ms}};  // 50 a second, where 100 are due
  const auto last = race(R"({"ways":["http"],"rate":100,"seconds":2,"in_flight":1})").back();
  EXPECT_NEAR(static_cast<double>(figure(last, 0, "answered")), 100, 2);
  EXPECT_NEAR(static_cast<double>(figure(last, 0, "missed")), 100, 2) << "due, and never sent";
  EXPECT_GT(last.at("ways").at(0).at("p50_ms").to_number<double>(), 400) << "not the 20 ms that the service took";
  EXPECT_GT(last.at("ways").at(0).at("p99_ms").to_number<double>(), 900);
}

TEST_F(LabServiceTest, WithoutARateAsManyRunAsAreAllowed) {
  broker.takes = {{Via::http, 10ms}};
  const auto last = race(R"({"ways":["http"],"rate":0,"seconds":1,"in_flight":5})").back();
  EXPECT_EQ(broker.at_once, 5);
  EXPECT_NEAR(static_cast<double>(figure(last, 0, "answered")), 500, 5);
  EXPECT_LE(last.at("ways").at(0).at("p99_ms").to_number<double>(), 10);
}

TEST_F(LabServiceTest, RefusalsAreErrorsThatSayWhyAndDontRunWild) {
  broker.refused = Via::rpc;
  const auto last = race(R"({"ways":["rpc"],"rate":0,"seconds":1,"in_flight":1})").back();
  EXPECT_EQ(figure(last, 0, "answered"), 0);
  EXPECT_NEAR(static_cast<double>(figure(last, 0, "errors")), 100, 2);
  EXPECT_TRUE(last.at("ways").at(0).at("p50_ms").is_null());
  EXPECT_EQ(last.at("ways").at(0).at("last_error"), "overloaded: too many requests at once");
}

TEST_F(LabServiceTest, WhatWasAcceptedIsWaitedForUntilItIsStored) {
  const auto last = race(R"({"ways":["amqp"],"ack":"accepted","rate":10,"seconds":1})").back();
  EXPECT_EQ(broker.acks, std::set<core::Ack>{core::Ack::accepted});
  EXPECT_EQ(figure(last, 0, "copies_stored"), 10);
  EXPECT_EQ(figure(last, 0, "unfinished"), 0);
  EXPECT_EQ(broker.asked, 3);
}

TEST_F(LabServiceTest, AStoreThatCantBeAskedLeavesItsFiguresOpen) {
  broker.counts = false;
  const auto last = race(R"({"ways":["http"],"rate":10,"seconds":1})").back();
  EXPECT_TRUE(last.at("ways").at(0).at("copies_stored").is_null());
  EXPECT_EQ(broker.asked, 1);
}

TEST_F(LabServiceTest, OneAtATimeAndWhoLeavesEndsIt) {
  broker.takes = {{Via::http, 5ms}};
  auto reply = start(R"({"ways":["http"],"rate":0,"seconds":60,"in_flight":3})");
  ASSERT_TRUE(reply);
  ASSERT_TRUE(next(*reply.value().events));
  const auto second = start("{}");
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().kind, core::ErrorKind::overloaded);
  const auto began = time.now();
  reply.value().events.reset();
  Result<Reply> third = core::unavailable("not tried yet");
  while (!third) third = start(R"({"ways":["http"],"rate":1,"seconds":1})");
  EXPECT_LT(time.now() - began, 30s) << "it did not run to its end";
}

TEST_F(LabServiceTest, AStopEndsARaceAndLetsNoneBegin) {
  broker.takes = {{Via::http, 5ms}};
  auto reply = start(R"({"ways":["http"],"rate":0,"seconds":60})");
  ASSERT_TRUE(reply);
  shards.run(lab->stop());
  EXPECT_EQ(broker.running, 0);
  while (auto event = next(*reply.value().events, true)) EXPECT_NE(event->at("type"), "done") << "it was cut";
  EXPECT_EQ(start("{}").error().kind, core::ErrorKind::unavailable);
}

TEST_F(LabServiceTest, IsSwitchedOff) {
  options.enabled = false;
  shards.run(lab->stop());
  lab = make();
  EXPECT_EQ(start("{}").error().kind, core::ErrorKind::permission_denied);
}

}  // namespace
}  // namespace flexi::services::lab
