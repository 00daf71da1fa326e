// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/queue_options.hpp"

namespace flexi::queues::embedded {

using namespace std::chrono_literals;

void QueueOptions::describe(runtime::OptionVisitor& v) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  v.field("max_messages", max_messages, "Undelivered messages of one action, dead letters included; one more is refused with 429", {.least = 1, .most = kBillion});
  v.field("max_bytes", max_bytes, "Size of their payloads together; beyond it messages are refused with 429", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("max_waiting_writes", max_waiting_writes, "Messages that may wait to be written to disk; one more is refused with 429", {.least = 1, .most = 1'000'000});
  v.field("max_waiting_bytes", max_waiting_bytes, "Size of their payloads together; beyond it messages are refused with 429", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("max_waiters", max_waiters, "Callers of one action that may wait until their message is stored; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("max_transient", max_transient, "Logins that may wait in memory; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("max_wait", max_wait, "How long a caller without a deadline waits until its message is stored", {.least = 1ms, .most = 24h});
  v.field("prefetch", prefetch, "Messages of one action that are taken from the queue and not yet finished", {.least = 1, .most = 10'000});
  v.field("concurrency", concurrency, "Messages of one action that are handled at once; 1 keeps their order", {.least = 1, .most = {prefetch, "prefetch"}});
  v.field("attempt_timeout", attempt_timeout, "Time that one attempt to handle a message may take", {.least = 1ms, .most = 24h});
  v.field("retry_delay", retry_delay, "Pause before a failed message is tried again, the first time", {.least = 0, .most = 24h});
  v.field("retry_factor", retry_factor, "Each further pause is longer by this factor", {.least = 1, .most = 100});
  v.field("max_retry_delay", max_retry_delay, "Longest pause between two attempts", {.least = 0, .most = 24h});
  v.field("retry_jitter", retry_jitter, "Part of itself by which a pause varies at random, so that not all messages are tried again at once", {.least = 0, .most = 1});
  v.field("max_attempts", max_attempts, "Failed attempts after which a message becomes a dead letter; one that nobody took (connection refused, 429, 503) doesn't count",
          {.least = 1, .most = 1'000'000, .audience = runtime::kEveryday});
  v.field("delivery_limit", delivery_limit, "Crashes of the process while it handles a message after which that message becomes a dead letter", {.least = 2, .most = 1'000'000});
  v.field("keep_ids", keep_ids, "How long the id of a finished message is remembered, so that the same message again is a duplicate",
          {.least_bare = runtime::kForgetsByAge, .least = 0, .most = 365 * 24h});
  v.field("max_kept_ids", max_kept_ids, "How many such ids are remembered, the newest", {.least = 0, .most = kBillion});
}

}  // namespace flexi::queues::embedded
