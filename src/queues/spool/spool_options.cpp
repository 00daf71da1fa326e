// SPDX-License-Identifier: Apache-2.0
#include "queues/spool/spool_options.hpp"

namespace flexi::queues::spool {

using namespace std::chrono_literals;

void SpoolOptions::describe(runtime::OptionVisitor& v) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  v.field("directory", directory, "Folder where messages wait while RabbitMQ is down, on a disk that outlives the process; empty: data_dir/spool");
  v.field("max_messages", max_messages, "Messages in the spool, including dead letters; one more is refused with 503", {.least = 1, .most = kBillion});
  v.field("max_bytes", max_bytes, "Total size of their payloads; beyond it messages are refused with 503", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("patience", patience, "How long a message waits for RabbitMQ's confirmation before it is spooled", {.least = 1ms, .most = 24h});
  v.field("batch", batch, "Messages per action in flight while the spool drains; 1 keeps their order even if RabbitMQ refuses one", {.least = 1, .most = 10'000});
  v.field("attempt_timeout", attempt_timeout, "Time for RabbitMQ to confirm a spooled message", {.least = 1ms, .most = 24h});
  v.field("retry_delay", retry_delay, "First delay before RabbitMQ is tried again; each further one is twice as long", {.least = 1ms, .most = 24h});
  v.field("max_retry_delay", max_retry_delay, "Longest delay between attempts", {.least = 1ms, .most = 24h});
  v.field("max_attempts", max_attempts, "Failures after which a message becomes a dead letter; an outage of RabbitMQ doesn't count", {.least = 1, .most = 1'000'000});
  v.field("adopt_interval", adopt_interval, "Interval between checks for the spools of dead processes", {.least = 1ms, .most = 24h, .audience = runtime::kInternal});
}

}  // namespace flexi::queues::spool
