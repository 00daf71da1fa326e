// SPDX-License-Identifier: Apache-2.0
#include "services/broker/answer_cache.hpp"

#include <boost/asio/steady_timer.hpp>

#include "core/caller_name.hpp"
#include "services/broker/payload_digest.hpp"

namespace flexi::services::broker {

using core::Reply;
using core::Result;

namespace {

constexpr std::size_t kEntryOverheadBytes = 512;

std::string cache_key(const core::Request& request, const core::CallContext& context) {
  // By value, because a queue does not preserve how the ingress compared the payload.
  const auto digest =
      digest_of({.action = request.action,
                 .payload = core::Json{.text = request.payload.get<core::Json>().text, .compared_by_value = true}});
  return std::string(digest.bytes.begin(), digest.bytes.end())
      .append(core::caller_name(context.caller))
      .append(" ")
      .append(request.id.str());
}

Reply as_duplicate(const Reply& reply) {
  return {.message = reply.message,
          .data = reply.data,
          .next = reply.next,
          .duplicate = true,
          .remarks = reply.remarks,
          .extra = reply.extra};
}

}  // namespace

/// The exclusive right to call the service for one key. Its end wakes the repeats.
class AnswerCache::Claim {
 public:
  Claim(AnswerCache& cache, const std::string& key) : cache_(cache), key_(key) {
    const std::lock_guard lock(cache_.mutex_);
    held_ = cache_.running_.try_emplace(key_).second;
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;
  ~Claim() {
    if (!held_) return;
    std::unique_lock lock(cache_.mutex_);
    const auto call = cache_.running_.extract(key_);
    lock.unlock();
    for (const auto& waiter : call.mapped()) waiter->complete(core::ok());
  }
  bool held() const { return held_; }

 private:
  AnswerCache& cache_;
  const std::string& key_;
  bool held_ = false;
};

bool AnswerCache::applies_to(const core::Request& request) const {
  return request.id_from_caller && limits_.keep.count() > 0 && request.payload.get_if<core::Json>();
}

core::awaitable<Result<Reply>> AnswerCache::call(core::Handler& service, core::Request request,
                                                 core::CallContext context) {
  if (!applies_to(request)) return service.handle(std::move(request), std::move(context));
  return call_once(service, std::move(request), std::move(context));
}

core::awaitable<Result<Reply>> AnswerCache::publish(core::Handler& queue, core::Request request,
                                                    core::CallContext context) {
  if (!applies_to(request)) return queue.handle(std::move(request), std::move(context));
  return publish_once(queue, std::move(request), std::move(context));
}

core::awaitable<Result<Reply>> AnswerCache::call_once(core::Handler& service, core::Request request,
                                                      core::CallContext context) {
  const auto key = cache_key(request, context);
  for (;;) {
    const Claim claim(*this, key);  // before the lookup, so that no call can finish between the two
    if (auto known = find(key)) co_return std::move(*known);
    if (claim.held()) {
      auto result = co_await service.handle(std::move(request), std::move(context));
      if (result) store(key, result.value());
      co_return result;
    }
    FLEXI_CO_TRY(co_await wait_for_call(key, context.deadline));
  }
}

core::awaitable<Result<Reply>> AnswerCache::publish_once(core::Handler& queue, core::Request request,
                                                         core::CallContext context) {
  const auto key = cache_key(request, context);
  if (auto known = find(key)) co_return std::move(*known);
  const bool waits_for_service = request.ack == core::Ack::stored;
  auto result = co_await queue.handle(std::move(request), std::move(context));
  // A queue answers its own duplicates without data.
  if (result && waits_for_service && !result.value().duplicate) store(key, result.value());
  co_return result;
}

core::awaitable<Result<void>> AnswerCache::wait_for_call(std::string key,
                                                         core::CallContext::Clock::time_point deadline) {
  auto late = runtime::cancelled_error(core::Sent::maybe);
  late.declined = true;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, deadline);
  auto start = [&](Waiter waiter) {
    timer.async_wait([weak = std::weak_ptr(waiter), late](boost::system::error_code cancelled) {
      if (const auto waiting = weak.lock(); waiting && !cancelled) waiting->resolve(late);
    });
    const std::lock_guard lock(mutex_);
    if (const auto call = running_.find(key); call != running_.end()) call->second.push_back(std::move(waiter));
    else waiter->complete(core::ok());
  };
  co_return co_await runtime::wait_for_completion<void>(start, late);
}

std::optional<Reply> AnswerCache::find(const std::string& key) {
  const std::lock_guard lock(mutex_);
  evict();
  const auto found = answers_.find(key);
  return found == answers_.end() ? std::nullopt : std::optional(as_duplicate(found->second));
}

void AnswerCache::store(const std::string& key, const Reply& reply) {
  const auto bytes = kEntryOverheadBytes + 2 * key.size() + reply.message.size() + reply.data.size() +
                     reply.next.size() + reply.remarks.size() + reply.extra.size();
  if (reply.filtered || reply.events || bytes > limits_.max_bytes) return;
  auto copy = as_duplicate(reply);
  const std::lock_guard lock(mutex_);
  if (!answers_.try_emplace(key, std::move(copy)).second) return;
  expiries_.push_back({.key = key, .at = now_() + limits_.keep, .bytes = bytes});
  bytes_ += bytes;
  evict();
}

void AnswerCache::evict() {
  for (const auto now = now_(); !expiries_.empty() && (bytes_ > limits_.max_bytes || expiries_.front().at <= now);
       expiries_.pop_front()) {
    answers_.erase(expiries_.front().key);
    bytes_ -= expiries_.front().bytes;
  }
}

}  // namespace flexi::services::broker
