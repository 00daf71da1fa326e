// SPDX-License-Identifier: Apache-2.0
#include "connectors/direct_path.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <limits>
#include <tuple>

namespace flexi::connectors {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;

namespace {

using Clock = std::chrono::steady_clock;

/// Fewer are no burden for the queue, which then knows all about them.
constexpr std::size_t kFewest = 64;
constexpr milliseconds kLookAgain{10}, kStandsStill{100};
constexpr std::chrono::seconds kTimeout{30}, kLongestWait{5}, kImpatient{1};

std::vector<core::MessageId> ids_of(const std::vector<SourceMessage>& messages) {
  std::vector<core::MessageId> ids;
  ids.reserve(messages.size());
  for (auto& message : messages) ids.push_back(message.id);
  return ids;
}

}  // namespace

core::awaitable<void> DirectPath::prepare(SourceBatch& batch) {
  auto& messages = batch.messages;
  bool direct = messages.size() >= kFewest;
  for (auto& message : messages) {
    const auto since = intents_.in_doubt_since(message.id);
    if (since) message.at = *since;
    // One that was on its way may be what the process died of: the queue finds out which, and sets it aside.
    if (since || !message.comes_again) direct = false;
  }
  auto way = direct ? parts_.way() : nullptr;
  if (!way) co_return;
  if (co_await intents_.open(ids_of(messages), messages.front().at)) batch.way = std::move(way);
}

core::awaitable<bool> DirectPath::deliver(SourceBatch& batch) {
  auto& messages = batch.messages;
  DirectDelivery::Look look;
  if (!batch.way || !co_await queue_is_empty(*batch.way, messages, look)) co_return false;
  for (std::size_t i = 0; i < messages.size(); ++i)
    if (!look.known[i]) parts_.scope.spawn(deliver_one(*batch.way, messages[i]));
  co_await parts_.scope.join();
  co_return std::all_of(messages.begin(), messages.end(), [](auto& message) { return message.delivered; });
}

/// Waits for as long as the queue becomes emptier.
core::awaitable<bool> DirectPath::queue_is_empty(DirectDelivery& way, const std::vector<SourceMessage>& messages, DirectDelivery::Look& look) {
  const auto begin = Clock::now();
  auto now = begin, shorter_at = begin;
  for (auto least = std::numeric_limits<std::int64_t>::max();;) {
    auto looked = co_await way.look(ids_of(messages));
    if (!looked) co_return false;
    look = std::move(looked).value();
    if (look.waiting == 0) co_return true;
    now = Clock::now();
    if (look.waiting < least) least = look.waiting, shorter_at = now;
    if (now - shorter_at > kStandsStill || now - begin > kLongestWait) impatient_until_ = now + kImpatient;
    if (hurried_ || now < impatient_until_) co_return false;
    timer_.expires_after(kLookAgain);
    boost::system::error_code ignored;
    co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

core::awaitable<void> DirectPath::deliver_one(DirectDelivery& way, SourceMessage& message) {
  core::Request request;
  request.id = message.id;
  request.payload = message.payload;
  request.ack = core::Ack::stored;
  request.accepted_at = message.at;
  const auto reply = co_await way.deliver(std::move(request), core::CallContext::with_timeout(kTimeout));
  message.delivered = bool(reply);
}

core::awaitable<void> DirectPath::note(SourceBatch& batch) {
  std::vector<DirectDelivery::Delivered> done;
  for (auto& message : batch.messages)
    if (message.delivered) done.push_back({message.id, message.payload, message.at});
  if (done.empty()) co_return;
  core::CallContext context;
  context.add_hop(parts_.hop);
  if (!co_await batch.way->note(std::move(done), context.hops)) co_return;  // the queue says why, and the destination knows what it has
  for (auto& message : batch.messages) message.taken = message.delivered;
}

void DirectPath::close(const SourceBatch& batch) {
  if (batch.way) intents_.close_oldest();
}

core::awaitable<void> DirectPath::end() {
  std::ignore = co_await intents_.flush();  // if not, the next run has a doubt too many
}

void DirectPath::hurry() {
  hurried_ = true;
  timer_.cancel();
}

}  // namespace flexi::connectors
