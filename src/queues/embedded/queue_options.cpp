// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/queue_options.hpp"

namespace flexi::queues::embedded {

using namespace std::chrono_literals;

void QueueOptions::describe(runtime::OptionVisitor& v) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  v.field("max_messages", max_messages, "Undelivered messages of one action, dead letters included; one more is refused with 429", {.least = 1, .most = kBillion});
  v.field("max_bytes", max_bytes, "Total size of their payloads; beyond it messages are refused with 429", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("snapshot_wait", snapshot_wait,
          "How long a database source keeps its snapshot open while the backlog is full; the database ends that of a "
          "frozen process after twice as long",
          {.least = 1s, .most = 24h});
  v.field("max_waiting_writes", max_waiting_writes, "Messages that may wait to be written to disk; one more is refused with 429", {.least = 1, .most = 1'000'000});
  v.field("max_waiting_bytes", max_waiting_bytes, "Total size of their payloads; beyond it messages are refused with 429", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("max_waiters", max_waiters, "Callers of one action that may wait until their message is stored; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("max_transient", max_transient, "Logins that may wait in memory; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("max_wait", max_wait, "How long a caller without a deadline waits until its message is stored", {.least = 1ms, .most = 24h});
  v.field("prefetch", prefetch, "Messages per action that are fetched from the queue and not yet finished", {.least = 1, .most = 10'000});
  v.field("concurrency", concurrency, "Messages of one action that are handled at once; 1 keeps their order", {.least = 1, .most = {prefetch, "prefetch"}});
  v.field("attempt_timeout", attempt_timeout, "Time that one attempt to handle a message may take", {.least = 1ms, .most = 24h});
  v.field("retry_delay", retry_delay, "Delay before the first retry of a failed message", {.least = 0, .most = 24h});
  v.field("retry_factor", retry_factor, "Factor by which each further delay grows", {.least = 1, .most = 100});
  v.field("max_retry_delay", max_retry_delay, "Longest delay between attempts", {.least = 0, .most = 24h});
  v.field("retry_jitter", retry_jitter, "Fraction by which a delay varies at random, so that retries are spread out", {.least = 0, .most = 1});
  v.field("max_attempts", max_attempts, "Failed attempts after which a message becomes a dead letter; a refused connection, 429 and 503 do not count",
          {.least = 1, .most = 1'000'000, .audience = runtime::kEveryday});
  v.field("delivery_limit", delivery_limit, "Crashes of the process while it handles a message after which that message becomes a dead letter", {.least = 2, .most = 1'000'000});
  v.field("keep_ids", keep_ids, "How long the id of a finished message is remembered, so that the same message again is a duplicate",
          {.least_bare = runtime::kForgetsByAge, .least = 0, .most = 365 * 24h});
  v.field("max_kept_ids", max_kept_ids, "Maximum number of remembered ids; the newest are kept", {.least = 0, .most = kBillion});
}

}  // namespace flexi::queues::embedded
