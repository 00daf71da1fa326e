// SPDX-License-Identifier: Apache-2.0
#include "services/broker/answer_cache.hpp"
#include "services/broker/broker_fixture.hpp"
#include "services/broker/key_scope.hpp"
#include "services/broker/outage_detector.hpp"

namespace flexi::services::broker {
namespace {

using namespace std::chrono_literals;

TEST(ScopedId, KeepsItsStoredFormat) {
  EXPECT_EQ(scoped_id("k", "user:17:ada%40example.com").str(), "~user:17~k");
  EXPECT_EQ(scoped_id("k", "key:shop").str(), "~key:shop~k");
  EXPECT_EQ(scoped_id(std::string(200, 'k'), "user:17:a").str(), "~user:~be59a3965b2b83769fe34790ae6e52da");
  EXPECT_NE(scoped_id("b~c", "key:a"), scoped_id("c", "key:a~b"));
}

class AnswerCacheTest : public ::testing::Test, public core::Handler {
 protected:
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    return cache_.call(service_, std::move(request), std::move(context));
  }
  bool calls_service(std::string_view key, std::string payload = "1", std::string caller = {}) {
    const auto before = service_.calls;
    const core::Request request{.id = core::MessageId::parse(key).value(),
                                .action = "do",
                                .payload = core::Json{std::move(payload)},
                                .id_from_caller = true};
    (void)call(*this, request, core::CallContext{.caller = std::move(caller)});
    return service_.calls > before;
  }

  MemoryService service_;
  runtime::policies::TimePoint now_{};
  AnswerCache cache_{{.keep = 1h, .max_bytes = 1200}, [this] { return now_; }};
};

TEST_F(AnswerCacheTest, AnswersOnlyTheSameCallerAndPayload) {
  EXPECT_TRUE(calls_service("a"));
  EXPECT_FALSE(calls_service("a"));
  EXPECT_TRUE(calls_service("a", "2"));
  EXPECT_TRUE(calls_service("a", "1", "key:shop"));
}

TEST_F(AnswerCacheTest, EvictsBySizeAndAge) {
  for (const auto* key : {"a", "b", "c"}) EXPECT_TRUE(calls_service(key));
  now_ += 59min;
  EXPECT_FALSE(calls_service("b"));
  EXPECT_TRUE(calls_service("a"));
  now_ += 1min;
  EXPECT_TRUE(calls_service("c"));
  EXPECT_FALSE(calls_service("a"));
}

TEST(OutageDetector, AnOutageLastsUntilAnAnswerOrForThreeDays) {
  const core::Error reset{.kind = ErrorKind::unavailable, .message = "reset", .sent = Sent::maybe};
  const OutageDetector::Time start{};
  OutageDetector detector;
  EXPECT_FALSE(detector.observe(reset, start));
  EXPECT_FALSE(detector.observe(core::Reply(), start));
  EXPECT_FALSE(detector.observe(reset, start)) << "the service answers other messages";
  EXPECT_EQ(detector.failure(start), "");
  EXPECT_TRUE(detector.observe(reset, start + 71h));
  EXPECT_FALSE(detector.observe(reset, start + 72h));
  EXPECT_EQ(detector.failure(start + 72h), "reset");
  EXPECT_EQ(detector.failure(start + 73h), "");
}

}  // namespace
}  // namespace flexi::services::broker
