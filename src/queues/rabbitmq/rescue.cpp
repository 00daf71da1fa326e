// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/rescue.hpp"

#include <boost/asio/redirect_error.hpp>

#include "queues/rabbitmq/codec.hpp"
#include "queues/rabbitmq/letters.hpp"
#include "runtime/policies/backoff.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr runtime::policies::Backoff kRescueBackoff{milliseconds(250), milliseconds(5'000)};
constexpr milliseconds kVisitTime(20'000);
/// That one message is put back: its queue breaks for ever, or it is no chance that it does.
constexpr std::int64_t kMostTimes = 20;

core::Timestamp wall_clock() { return std::chrono::system_clock::now(); }

class PutBack final : public Looker {
 public:
  /// @param late how long after the break RabbitMQ may have noticed it, or before
  PutBack(std::map<const WorkQueue*, Break>& b, milliseconds l, const Shared& s) : breaks(b), late(l), shared(s) {}
  bool wants(const WorkQueue& work) const override { return breaks.contains(&work); }
  bool wants_all() const override { return false; }

  core::awaitable<Result<void>> look(const WorkQueue& work, Letters& letters) override {
    FLEXI_CO_TRY(auto left, co_await letters.count(work));
    if (left == breaks[&work].seen) co_return core::ok();
    const auto all = left;
    std::uint32_t back = 0;
    while (left > 0) {
      const auto begin = letters.taken.size();
      const auto some = std::min<std::size_t>(left, kAcksAtOnce);
      FLEXI_CO_TRY(co_await letters.take_some(work, some));
      if (letters.taken.size() == begin) break;  // somebody was quicker
      left -= static_cast<std::uint32_t>(some);
      FLEXI_CO_TRY(const auto moved, co_await put_back(begin, work, letters));
      back += moved;
    }
    breaks[&work].seen = all - back;
    if (back > 0)
      shared.log.warning("requeued messages that RabbitMQ dead-lettered because of broken connections",
                         {{"queue", work.queue}, {"messages", back}});
    // An answer to this is RabbitMQ's word that it has done what it was told before; what it takes goes back with the
    // rest.
    co_return co_await letters.take_some(work, 1);
  }

 private:
  bool is_innocent(const WorkQueue& work, const Message& letter) const {
    const auto& time = breaks[&work];
    const auto died = core::from_unix_micros(letter.death_time * 1'000'000);
    return letter.death_reason == "delivery_limit" && !letter.number(headers::kDeadAt) && !letter.truncated() &&
           died + late >= time.begin && (!time.end || died <= *time.end + late) &&
           letter.number(headers::kPutBack).value_or(0) < kMostTimes;
  }

  core::awaitable<Result<std::uint32_t>> put_back(std::size_t begin, const WorkQueue& work, Letters& letters) {
    std::vector<std::uint64_t> sent;
    for (auto i = begin; i < letters.taken.size(); ++i) {
      auto& message = letters.taken[i].message;
      if (is_innocent(work, message)) {
        FLEXI_CO_TRY(letters.send(work.queue, for_put_back(std::move(message))));
        sent.push_back(letters.taken[i].tag);
      }
      message = {};  // what stays needs its tag only
    }
    FLEXI_CO_TRY(const auto failures, co_await letters.confirmed());
    std::uint32_t back = 0;
    for (std::size_t i = 0; i < sent.size(); ++i) {
      if (failures.contains(i)) continue;
      letters.ack(sent[i]);
      ++back;
      shared.events.count({EventKind::put_back, work.action});
    }
    if (!failures.empty()) co_return failures.begin()->second;
    co_return back;
  }

  std::map<const WorkQueue*, Break>& breaks;
  const milliseconds late;
  const Shared& shared;
};

}  // namespace

Rescue::Rescue(asio::any_io_executor executor, const Shared& shared)
    : shared_(shared), scope_(executor, "RabbitMQ rescue", shared.log), pause_(executor) {}

void Rescue::lost(const WorkQueue& work) {
  if (work.dead.empty() || stopping_) return;
  auto& time = breaks_.try_emplace(&work, Break{.begin = wall_clock()}).first->second;
  time.end.reset();
}

void Rescue::consumed(const WorkQueue& work) {
  const auto found = breaks_.find(&work);
  if (found == breaks_.end() || stopping_) return;
  found->second.end = wall_clock();
  scans_ = 0;
  if (std::exchange(running_, true)) pause_.cancel();
  else scope_.spawn(run());
}

/// RabbitMQ buries when it notices that the connection is gone, which takes it up to three heartbeats.
core::awaitable<void> Rescue::run() {
  co_await asio::this_coro::throw_if_cancelled(false);
  const auto late = shared_.detection_time();
  while (!stopping_ && !breaks_.empty()) {
    pause_.expires_after(kRescueBackoff.delay(++scans_));
    boost::system::error_code moved;
    co_await pause_.async_wait(asio::redirect_error(asio::use_awaitable, moved));
    if (moved || stopping_) continue;
    const auto begun = wall_clock();
    PutBack looker(breaks_, late, shared_);
    const auto looked =
        co_await visit_letters(scope_.executor(), shared_, core::CallContext::with_timeout(kVisitTime), looker);
    // So many that time does not suffice: looking on and on would keep operators from them.
    const bool endless = !looked && looked.error().kind == core::ErrorKind::deadline_exceeded;
    if (endless)
      shared_.log.warning("too many dead letters to search for those caused by broken connections: `flexiconnect dlq "
                          "replay --all` sends them again");
    if (looked || endless)
      std::erase_if(breaks_, [&](auto& one) { return one.second.end && *one.second.end + late < begun; });
  }
  running_ = false;
}

core::awaitable<void> Rescue::stop() {
  stopping_ = true;
  pause_.cancel();
  shared_.end_visits();
  co_await scope_.join();
}

}  // namespace flexi::queues::rabbitmq
