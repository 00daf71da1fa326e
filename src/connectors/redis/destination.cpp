// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <deque>

#include "connectors/redis/fields.hpp"
#include "connectors/redis/libhiredis.hpp"
#include "connectors/redis/redis.hpp"
#include "connectors/redis/session.hpp"

namespace flexi::connectors::redis {

using core::Result;
using Clock = Session::Clock;

namespace {

struct DestinationOptions : CommonOptions {
  std::chrono::milliseconds remember{std::chrono::hours(24)};
  std::int64_t max_length = 0;

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("remember", remember, "How long a message's id is kept beside the stream, so that it is stored once", {.least = std::chrono::seconds(1)});
    v.field("max_length", max_length, "About how many entries the stream keeps: the oldest go; 0: all", {.least = 0});
  }
};

/// Several messages as one step for the server, which then writes them to its disk at once: of each, both its entry and its id are there, or
/// neither. The id comes last, for what fails before it leaves no trace. ARGV: for how long ids are kept, then of each message how many words follow.
constexpr std::string_view kAddOnce = R"(
local answers, at = {}, 2
for i = 2, #KEYS do
  local words = tonumber(ARGV[at])
  local answer = false
  if redis.call('EXISTS', KEYS[i]) == 0 then
    answer = redis.pcall('XADD', KEYS[1], unpack(ARGV, at + 1, at + words))
    if not answer.err then redis.call('SET', KEYS[i], '', 'PX', ARGV[1]) end
  end
  answers[i - 1] = answer
  at = at + words + 1
end
return answers)";
constexpr std::size_t kMostOfStep = 256, kMostBytesOfStep = std::size_t{1} << 20;  ///< for as long others wait

class RedisDestination final : public Destination {
 public:
  RedisDestination(Server server, DestinationOptions options) : session_(std::move(server)), options_(std::move(options)) {}

  void deliver(std::span<Outgoing> messages) override {
    const auto until = Clock::now() + kLongest;
    if (auto opened = session_.open(until); !opened) {
      for (auto& message : messages) message.answer = opened.error();
      return;
    }
    std::vector<std::span<Outgoing>> steps;
    for (auto left = messages; !left.empty(); left = left.subspan(steps.back().size())) steps.push_back(add_some(left));
    std::vector<Reply> replies;
    const auto exchanged = session_.exchange(replies, until);
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (i < replies.size()) read_answers(*replies[i], steps[i]);
      else
        for (auto& message : steps[i]) message.answer = exchanged.error();
    }
  }

  Result<std::string> look() override { return session_.look(); }

 private:
  /// @return those of `messages` that are one step
  std::span<Outgoing> add_some(std::span<Outgoing> messages) {
    const auto& stream = session_.server().stream;
    std::deque<std::string> texts;  // a place of its own for each, which stays
    const auto keep = [&texts](std::string text) -> std::string_view { return texts.emplace_back(std::move(text)); };
    std::vector<std::string_view> keys, words{keep(std::to_string(options_.remember.count()))};
    for (std::size_t bytes = 0; keys.size() < std::min(messages.size(), kMostOfStep) && bytes < kMostBytesOfStep;) {
      const auto& message = messages[keys.size()];
      keys.push_back(keep(known_key(stream, message.action, message.id.str())));
      const auto count = words.size();
      words.emplace_back();
      if (options_.max_length > 0) words.insert(words.end(), {"MAXLEN", "~", keep(std::to_string(options_.max_length))});
      words.push_back("*");
      for (auto& [name, value] : fields_of(message.content, options_.field)) words.insert(words.end(), {name, value});
      words[count] = keep(std::to_string(words.size() - count - 1));
      bytes += message.content.bytes.size();
    }
    std::vector<std::string_view> all{"EVAL", kAddOnce, keep(std::to_string(keys.size() + 1)), stream};
    all.insert(all.end(), keys.begin(), keys.end());
    all.insert(all.end(), words.begin(), words.end());
    session_.add(all);
    return messages.first(keys.size());
  }

  void read_answers(const redisReply& reply, std::span<Outgoing> messages) {
    const auto refused = session_.error_of(reply);  // the step as a whole
    for (std::size_t i = 0; i < messages.size(); ++i) {
      if (refused) messages[i].answer = *refused;
      else if (i >= reply.elements) messages[i].answer = core::unavailable(session_.server().name + " answers too little");
      else if (auto error = session_.error_of(*reply.element[i])) messages[i].answer = std::move(*error);
      else messages[i].duplicate = reply.element[i]->type == REDIS_REPLY_NIL;
    }
  }

  Session session_;
  const DestinationOptions options_;
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  DestinationOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(to, options));
  return std::unique_ptr<Destination>(std::make_unique<RedisDestination>(std::move(server), std::move(options)));
}

}  // namespace flexi::connectors::redis
