// SPDX-License-Identifier: Apache-2.0
#include "services/broker/published_tracker.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace flexi::services::broker {

namespace asio = boost::asio;
using core::CallContext;
using core::MessageId;
using core::Published;
using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kYoung(1000);  ///< what is younger is on its way, most likely
constexpr milliseconds kListAgain(60'000);
constexpr int kBatches = 50;  ///< of one sweep

}  // namespace

PublishedTracker::PublishedTracker(const PublishedOptions& options, const PublishedPorts& ports)
    : options_(options), ports_(ports), tick_(ports.executor), passed_(ports.executor) {
  for (auto& action : options_.actions) followed_.emplace(action, QueueWatch(options_.hold, options_.prefetch));
}

void PublishedTracker::stop() {
  stopping_ = true;
  tick_.cancel();
}

core::awaitable<void> PublishedTracker::follow(milliseconds period) {
  while (!stopping_) {
    co_await reconcile(kYoung, CallContext::with_timeout(std::chrono::seconds(30)));
    if (stopping_) co_return;
    tick_.expires_after(period);
    boost::system::error_code ignored;
    co_await tick_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

core::awaitable<void> PublishedTracker::reconcile(milliseconds young, CallContext context) {
  boost::system::error_code ignored;
  if (passing_) {
    passed_.expires_at(context.deadline);
    co_await passed_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    co_return;
  }
  passing_ = true;
  try {
    while (co_await pass(young, context) && !stopping_ && !context.expired()) {
    }
  } catch (const std::exception& e) {
    ports_.log.error("messages in RabbitMQ can't be tracked", {{"error", e.what()}});
  }
  passing_ = false;
  passed_.cancel();
}

/// @return whether more can be done at once
core::awaitable<bool> PublishedTracker::pass(milliseconds young, CallContext context) {
  left_ = false;
  for (auto& [action, followed] : followed_) followed.asked = true;
  const auto before = young.count() > 0 ? ports_.now() - young : core::Timestamp::max();
  // What does not end soon, say behind a service that is down, gathers in front: it is asked about too, but not alone.
  const auto stopped = co_await sweep(0, before, context);
  cursor_ = stopped == 0 ? 0 : co_await sweep(std::max(cursor_, stopped), before, context);
  if (!left_) {
    for (auto& [action, followed] : followed_) {
      followed.watch.forget();
      followed.listed = -1;
      followed.unlisted = 0;
    }
    blind_ = false;
    co_return stopped != 0;
  }
  if (ports_.ticks() < next_look_) co_return false;
  next_look_ = ports_.ticks() + std::clamp(options_.hold / 20, milliseconds(500), milliseconds(10'000));
  co_await look(context);
  co_return false;
}

/// @return where to go on; 0: there is nothing behind
core::awaitable<std::int64_t> PublishedTracker::sweep(std::int64_t after, core::Timestamp before, CallContext context) {
  for (int i = 0; i < kBatches && !stopping_ && !context.expired(); ++i) {
    auto batch = co_await ask_stores(after, before, context);
    if (!batch) left_ = true;
    if (!batch) co_return after;
    if (batch.value().seen < core::KnownIds::kMost) co_return 0;
    after = batch.value().last;
    if (2 * batch.value().ended < batch.value().seen) co_return after;
  }
  co_return after;
}

core::awaitable<Result<PublishedTracker::Batch>>
PublishedTracker::ask_stores(std::int64_t after, core::Timestamp before, CallContext context) {
  FLEXI_CO_TRY(auto rows, co_await ports_.store.list({.after = after, .before = before, .limit = core::KnownIds::kMost},
                                                     within(context, kAskFor)));
  Batch batch{.seen = rows.size(), .ended = 0, .last = rows.empty() ? after : rows.back().seq};
  std::map<std::string, std::vector<Published>> by_action;
  for (auto& row : rows) by_action[row.action].push_back(std::move(row));
  for (auto& [action, messages] : by_action) {
    std::vector<MessageId> ids, ended;
    for (auto& message : messages) ids.push_back(message.id);
    if (const auto ask = stores_.find(action); ask != stores_.end()) {
      auto known = co_await ask->second(ids, within(context, kAskFor));
      if (!known) {
        left_ = true;
        if (auto followed = followed_.find(action); followed != followed_.end()) followed->second.asked = false;
        continue;
      }
      const std::set<MessageId> has(known.value().ids.begin(), known.value().ids.end());
      for (auto& message : messages)
        if (has.contains(message.id) || message.accepted_at < known.value().kept_since) ended.push_back(message.id);
    } else {
      ended = ids;  // nobody is asked about this action any more
    }
    left_ |= ended.size() < messages.size();
    batch.ended += ended.size();
    FLEXI_CO_TRY(co_await ports_.store.forget(action, std::move(ended), within(context, kAskFor)));
  }
  co_return batch;
}

// What did not end: where is it?

core::awaitable<void> PublishedTracker::look(CallContext context) {
  auto sights = co_await ports_.sights(within(context, kAskFor));
  blind_ = !sights;
  auto counts = co_await ports_.store.count(ports_.now() - options_.hold, within(context, kAskFor));
  if (!sights || !counts) {
    for (auto& [action, followed] : followed_) followed.watch.forget();
    co_return;
  }
  bool list = false;
  for (auto& count : counts.value()) {
    const auto followed = followed_.find(count.action);
    if (followed != followed_.end()) list |= must_list(followed->second, sights.value()[count.action], count);
  }
  if (list) {
    co_await list_letters(sights.value(), context);
    counts = co_await ports_.store.count(ports_.now() - options_.hold, within(context, kAskFor));
    if (!counts) co_return;
  }
  for (auto& [action, followed] : followed_) {
    std::int64_t old = 0;
    for (auto& count : counts.value())
      if (count.action == action) old = count.old;
    auto& sight = sights.value()[action];
    const bool listed = followed.listed == sight.dead;
    followed.watch.saw(sight, old, listed ? followed.unlisted : sight.dead, ports_.ticks());
  }
  co_await settle_gone(context);
}

/// Looking at the letters takes each of them in hand: only where that may tell something.
bool PublishedTracker::must_list(const Followed& followed, const QueueSight& sight,
                                 const core::PublishedCount& count) const {
  const bool changed = followed.listed != sight.dead;
  if (count.dead + count.gone > 0 && changed) return true;
  return sight.dead > 0 && count.under_way + count.gone > 0 &&
         (changed || ports_.ticks() - followed.listed_at >= kListAgain);
}

core::awaitable<void> PublishedTracker::list_letters(const std::map<std::string, QueueSight>& sights,
                                                     CallContext context) {
  auto page = co_await ports_.letters.list(options_.letters, {}, within(context, 5 * kAskFor));
  if (!page) co_return;
  std::map<std::string, std::vector<MessageId>> letters;
  for (auto& letter : page.value().letters) letters[letter.action].push_back(std::move(letter.id));
  std::map<std::string, std::set<MessageId>> complete;
  for (auto& [action, followed] : followed_) {
    auto& ids = letters[action];
    const auto sight = sights.find(action);
    // The queue's count omits letters that somebody else was reading at that moment, so the list may be longer.
    followed.listed = std::max<std::int64_t>(sight == sights.end() ? 0 : sight->second.dead, std::ssize(ids));
    followed.listed_at = ports_.ticks();
    followed.unlisted = followed.listed - std::ssize(ids);
    if (followed.unlisted == 0 && page.value().next.empty())
      complete.emplace(action, std::set<MessageId>(ids.begin(), ids.end()));
    co_await mark(action, std::move(ids), Published::State::dead, context);
  }
  co_await mark_gone(complete, context);
}

/// In steps, so that the database's writer is there for others.
core::awaitable<void> PublishedTracker::mark(std::string action, std::vector<MessageId> ids, Published::State state,
                                             CallContext context) {
  for (auto begin = ids.begin(); begin != ids.end();) {
    const auto end = begin + std::min<std::ptrdiff_t>(ids.end() - begin, core::KnownIds::kMost);
    std::vector<MessageId> some(begin, end);
    (void)co_await ports_.store.mark(action, std::move(some), state, ports_.now(), within(context, kAskFor));
    begin = end;
  }
}

/// Those that were dead letters and are not any more.
core::awaitable<void> PublishedTracker::mark_gone(const std::map<std::string, std::set<MessageId>>& dead,
                                                  CallContext context) {
  for (std::int64_t after = 0;;) {
    auto rows = co_await ports_.store.list({.state = Published::State::dead, .after = after}, within(context, kAskFor));
    if (!rows || rows.value().empty()) co_return;
    after = rows.value().back().seq;
    std::map<std::string, std::vector<MessageId>> gone;
    for (auto& row : rows.value())
      if (const auto known = dead.find(row.action); known != dead.end() && !known->second.contains(row.id))
        gone[row.action].push_back(row.id);
    for (auto& [action, ids] : gone) co_await mark(action, std::move(ids), Published::State::gone, context);
  }
}

/// Who left the dead letters and came nowhere was taken out of them: by another broker's operator, or by RabbitMQ's own
/// tools.
core::awaitable<void> PublishedTracker::settle_gone(CallContext context) {
  auto rows = co_await ports_.store.list({.state = Published::State::gone, .before = ports_.now() - options_.hold},
                                         within(context, kAskFor));
  if (!rows) co_return;
  std::map<std::string, std::vector<MessageId>> ended;
  for (auto& row : rows.value()) {
    const auto followed = followed_.find(row.action);
    if (followed != followed_.end() && followed->second.asked && followed->second.unlisted == 0 &&
        followed->second.watch.at_rest(ports_.ticks()))
      ended[row.action].push_back(row.id);
  }
  for (auto& [action, ids] : ended)
    (void)co_await ports_.store.discard(action, std::move(ids), within(context, kAskFor));
}

void PublishedTracker::list_again() {
  for (auto& [action, followed] : followed_) followed.listed = -1;
}

std::int64_t PublishedTracker::lost(std::string_view action) const {
  const auto followed = followed_.find(action);
  return followed == followed_.end() ? 0 : followed->second.watch.lost();
}

/// While others wait nobody can say which ones are lost.
bool PublishedTracker::is_lost(const Published& message) const {
  const auto followed = followed_.find(message.action);
  if (followed == followed_.end()) return false;
  auto& watch = followed->second.watch;
  return watch.lost() > 0 && watch.at_rest(ports_.ticks()) && message.noted_at < ports_.now() - options_.hold;
}

}  // namespace flexi::services::broker
