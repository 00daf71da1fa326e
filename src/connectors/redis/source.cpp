// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <algorithm>
#include <deque>

#include "connectors/redis/fields.hpp"
#include "connectors/redis/libhiredis.hpp"
#include "connectors/redis/redis.hpp"
#include "connectors/redis/session.hpp"
#include "core/message_id.hpp"

namespace flexi::connectors::redis {

using core::Result;
using std::chrono::milliseconds;
using Clock = Session::Clock;

namespace {

constexpr std::chrono::seconds kAnswer{5}, kSettle{30};
constexpr milliseconds kBlock{500};
constexpr std::string_view kNew = ">", kOldest = "0-0";
constexpr std::size_t kMostEntries = 1000, kBytesAtOnce = std::size_t{8} << 20;

struct SourceOptions : CommonOptions {
  std::string group;
  milliseconds claim_after{60'000};

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("group", group, "The consumer group: each message goes to one consumer of it", {.never_empty = true});
    v.field("claim_after", claim_after, "Messages that another consumer took and left unanswered for so long are taken over", {.least = milliseconds(100)});
  }
};

/// Makes the group where there is none, and says what tells this stream from one that was deleted: a consumer without messages, which goes with it.
constexpr std::string_view kOpenGroup = R"(
local made = redis.pcall('XGROUP', 'CREATE', KEYS[1], ARGV[1], '0', 'MKSTREAM')
if made.err and not made.err:find('BUSYGROUP', 1, true) then return made end
for _, consumer in ipairs(redis.call('XINFO', 'CONSUMERS', KEYS[1], ARGV[1])) do
  if consumer[2]:sub(1, 20) == 'flexiconnect-stream:' then return consumer[2] end
end
redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], ARGV[1], ARGV[2])
return ARGV[2])";

std::string_view text_of(const redisReply& reply) { return {reply.str, reply.len}; }

std::size_t size_of(const redisReply& reply) {
  auto size = reply.len;
  for (std::size_t i = 0; i < reply.elements; ++i) size += size_of(*reply.element[i]);
  return size;
}

/// Whose name nobody else has; the same as long as our data folder lives, for what it took and did not answer is its own.
std::string new_consumer() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  return std::string(host) + ":" + core::MessageId::generate().str();
}

/// "1797881797883-2": milliseconds, and a number within them.
std::uint64_t order_of(const std::string& id) {
  char* end = nullptr;
  const auto time = std::strtoull(id.c_str(), &end, 10);
  return time << 20 | (*end == '-' ? std::strtoull(end + 1, nullptr, 10) & 0xfffff : 0);
}

class RedisSource final : public Source {
 public:
  RedisSource(Server server, SourceOptions options) : session_(std::move(server)), options_(std::move(options)) {}

  Result<void> run(Intake& intake) override {
    FLEXI_TRY(session_.open(Clock::now() + kAnswer));
    FLEXI_TRY(open_group());
    if (consumer_.empty()) consumer_ = intake.position().empty() ? new_consumer() : intake.position();
    unanswered_.clear();
    answered_ = 0;
    from_ = kOldest, claim_from_ = kOldest;
    claim_at_ = Clock::now();
    count_ = 1;  // the last run may have ended because it asked for too much
    intake.connected();
    auto result = read(intake);
    intake.settle(kSettle);
    if (session_.is_open() && answer(intake)) {
      std::vector<Reply> replies;
      (void)session_.exchange(replies, Clock::now() + kAnswer);  // what is left unanswered comes again, and is known
    }
    return result;
  }

  Result<std::string> look() override { return session_.look(); }

 private:
  const std::string& stream() const { return session_.server().stream; }

  Result<void> open_group() {
    const auto fresh = "flexiconnect-stream:" + core::MessageId::generate().str();
    FLEXI_TRY(auto identity, session_.call({"EVAL", kOpenGroup, "1", stream(), options_.group, fresh}, Clock::now() + kAnswer));
    identity_ = text_of(*identity);
    return core::ok();
  }

  Result<void> read(Intake& intake) {
    while (!intake.stopping()) {
      answer(intake);
      const bool claims = Clock::now() >= claim_at_;
      if (claims) claim();
      const bool waits = from_ == kNew && unanswered_.empty();
      ask(waits);
      std::vector<Reply> replies;
      FLEXI_TRY(session_.exchange(replies, Clock::now() + kAnswer));
      for (auto& reply : replies) {
        auto error = session_.error_of(*reply);
        if (!error) continue;
        if (error->kind != core::ErrorKind::not_found) return std::move(*error);
        FLEXI_TRY(begin_anew());
        replies.clear();
        break;
      }
      if (replies.empty()) continue;
      if (claims && !take_claimed(intake, *replies[replies.size() - 2])) break;
      const auto before = unanswered_.size();
      if (!take_read(intake, *replies.back())) break;
      if (!waits && unanswered_.size() == before) intake.settle(kBlock);  // there is nothing to read, so answer soon
    }
    return core::ok();
  }

  /// The stream has been deleted, with the group and all that was to be answered.
  Result<void> begin_anew() {
    for (auto& id : unanswered_) id.clear();
    from_ = kOldest, claim_from_ = kOldest;
    return open_group();
  }

  /// Adds the acknowledgement of all that is in our queue. @return whether there is any
  bool answer(Intake& intake) {
    std::vector<std::string> ids;
    for (const auto taken = intake.taken(); answered_ < taken; ++answered_) {
      if (!unanswered_.front().empty()) ids.push_back(std::move(unanswered_.front()));
      unanswered_.pop_front();
    }
    return acknowledge(ids);
  }

  bool acknowledge(const std::vector<std::string>& ids) {
    if (ids.empty()) return false;
    std::vector<std::string_view> words{"XACK", stream(), options_.group};
    words.insert(words.end(), ids.begin(), ids.end());
    session_.add(words);
    return true;
  }

  void claim() {
    const auto idle = std::to_string(options_.claim_after.count());
    session_.add({"XAUTOCLAIM", stream(), options_.group, consumer_, idle, claim_from_, "COUNT", std::to_string(count_)});
  }

  /// First what this consumer was given before and did not answer, then what is new.
  void ask(bool waits) {
    const auto count = std::to_string(count_), block = std::to_string(kBlock.count());
    std::vector<std::string_view> words{"XREADGROUP", "GROUP", options_.group, consumer_, "COUNT", count};
    if (waits) words.insert(words.end(), {"BLOCK", block});
    words.insert(words.end(), {"STREAMS", stream(), from_});
    session_.add(words);
  }

  /// Source: redis.io, XAUTOCLAIM: where to go on, the entries, since 7.0 the ids of those that are no more
  bool take_claimed(Intake& intake, const redisReply& reply) {
    if (reply.elements < 2) return true;
    claim_from_ = text_of(*reply.element[0]);
    if (claim_from_ == kOldest) claim_at_ = Clock::now() + options_.claim_after / 2;
    return give_all(intake, *reply.element[1], true);
  }

  /// Source: redis.io, XREADGROUP: one pair of stream and entries, or nil
  bool take_read(Intake& intake, const redisReply& reply) {
    const auto* entries = reply.elements == 1 && reply.element[0]->elements == 2 ? reply.element[0]->element[1] : nullptr;
    const bool is_new = from_ == kNew;
    if (!is_new) {
      if (!entries || entries->elements == 0) from_ = kNew;
      else from_ = text_of(*entries->element[entries->elements - 1]->element[0]);
    }
    return !entries || give_all(intake, *entries, !is_new);
  }

  /// @param may_be_known whether some of them may be under way already: our queue has been slow
  bool give_all(Intake& intake, const redisReply& entries, bool may_be_known) {
    if (entries.elements > 0) count_ = std::clamp<std::size_t>(kBytesAtOnce * entries.elements / (size_of(entries) + 1), 1, kMostEntries);
    std::vector<std::string> deleted;
    for (std::size_t i = 0; i < entries.elements; ++i) {
      const auto& entry = *entries.element[i];
      if (entry.elements != 2) continue;  // deleted, as Redis 6.2 says it
      std::string id(text_of(*entry.element[0]));
      if (entry.element[1]->type != REDIS_REPLY_ARRAY) deleted.push_back(std::move(id));
      else if (may_be_known && std::find(unanswered_.begin(), unanswered_.end(), id) != unanswered_.end()) continue;
      else if (!give(intake, std::move(id), *entry.element[1])) return false;
    }
    acknowledge(deleted);
    return true;
  }

  bool give(Intake& intake, std::string id, const redisReply& texts) {
    std::vector<Field> fields;
    for (std::size_t i = 0; i + 1 < texts.elements; i += 2) fields.emplace_back(text_of(*texts.element[i]), text_of(*texts.element[i + 1]));
    if (!intake.give({.content = content_of(fields, options_.field), .place = identity_ + ":" + id, .order = order_of(id), .position = consumer_}))
      return false;
    unanswered_.push_back(std::move(id));
    return true;
  }

  Session session_;
  const SourceOptions options_;
  std::string identity_, consumer_;
  std::string from_, claim_from_;      ///< where to go on
  std::size_t count_ = 1;              ///< how many to ask for: few where they are large
  Clock::time_point claim_at_{};
  std::deque<std::string> unanswered_;  ///< ids of what was given, oldest first; empty: there is nothing to answer
  std::uint64_t answered_ = 0;
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  SourceOptions options;
  options.group = from.reader;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(from, options));
  return std::unique_ptr<Source>(std::make_unique<RedisSource>(std::move(server), std::move(options)));
}

}  // namespace flexi::connectors::redis
