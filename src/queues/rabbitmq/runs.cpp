// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/runs.hpp"

#include <functional>

#include "queues/rabbitmq/codec.hpp"

namespace flexi::queues::rabbitmq {

namespace {
constexpr std::size_t kMostBreaks = 10;  ///< so many times `prefetch` of those that ended are remembered
/// RabbitMQ notices within two heartbeats that a connection is gone.
constexpr auto kRememberedFor = std::chrono::minutes(10);
}  // namespace

Runs::Handle Runs::begin(Identity identity, std::uint64_t tag) {
  return open_.insert(open_.end(), Run{.identity = identity, .tag = tag});
}

std::optional<Runs::Handle> Runs::again(Identity identity, std::uint64_t tag) {
  const auto now = std::chrono::steady_clock::now();
  for (auto found = lost_.find(identity.hash); found != lost_.end(); found = lost_.find(identity.hash)) {
    const auto run = found->second;
    lost_.erase(found);
    run->lost = false;
    run->tag = tag;
    if (!run->ended) return run;
    open_.splice(open_.end(), ended_, run);
    if (now - run->lost_at < kRememberedFor) return run;
    open_.erase(run);
  }
  return std::nullopt;
}

void Runs::end(Handle run, std::optional<core::Error> failure) {
  if (!run->lost && !run->identity.certain) return void(open_.erase(run));  // its delivery may have been acknowledged
  run->ended = true;
  if (run->lost) run->lost_at = std::chrono::steady_clock::now();  // it may have outlasted a long outage
  run->failure = std::move(failure);
  auto& runs = run->lost ? ended_ : acknowledged_;
  runs.splice(runs.end(), open_, run);
  trim(acknowledged_, prefetch_);
  trim(ended_, kMostBreaks * prefetch_);
}

void Runs::forget(Handle run) {
  unlist(run);
  open_.erase(run);
}

void Runs::lose() {
  ended_.splice(ended_.end(), acknowledged_);
  const auto now = std::chrono::steady_clock::now();
  for (auto* runs : {&open_, &ended_})
    for (auto run = runs->begin(); run != runs->end(); ++run) {
      if (std::exchange(run->lost, true)) continue;
      run->lost_at = now;
      lost_.emplace(run->identity.hash, run);
    }
  trim(ended_, kMostBreaks * prefetch_);
}

void Runs::trim(std::list<Run>& runs, std::size_t most) {
  while (runs.size() > most) {
    unlist(runs.begin());
    runs.pop_front();
  }
}

void Runs::unlist(Handle run) {
  const auto [begin, end] = lost_.equal_range(run->identity.hash);
  for (auto one = begin; one != end; ++one)
    if (one->second == run) return void(lost_.erase(one));
}

Identity identity_of(const Message& message) {
  std::size_t all = message.body_bytes;
  const auto add = [&all](std::size_t value) { all = (all ^ value) * 0x9E3779B97F4A7C15u + (all >> 29); };
  for (std::string_view text :
       {std::string_view(message.body), std::string_view(message.message_id), std::string_view(message.correlation_id)})
    add(std::hash<std::string_view>{}(text));
  add(static_cast<std::size_t>(message.timestamp));
  add(static_cast<std::size_t>(message.number(headers::kAttempt).value_or(1)));
  add(static_cast<std::size_t>(message.number(headers::kReplayedAt).value_or(0)));
  if (auto* accepted = message.text(headers::kAcceptedAt)) add(std::hash<std::string>{}(*accepted));
  return {all, !message.message_id.empty()};
}

}  // namespace flexi::queues::rabbitmq
