// SPDX-License-Identifier: Apache-2.0
#include "queues/spool/spool_options.hpp"

namespace flexi::queues::spool {

using namespace std::chrono_literals;

void SpoolOptions::describe(runtime::OptionVisitor& v) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  v.field("directory", directory, "Folder where messages wait while RabbitMQ is down, on a disk that outlives the process; empty: data_dir/spool");
  v.field("max_messages", max_messages, "Messages that it holds, dead letters included; one more is refused with 503", {.least = 1, .most = kBillion});
  v.field("max_bytes", max_bytes, "Size of their payloads together; beyond it messages are refused with 503", {.least = 1 << 20, .most = kBillion * 1000});
  v.field("patience", patience, "How long a message waits for RabbitMQ's confirmation before it is kept here", {.least = 1ms, .most = 24h});
  v.field("batch", batch, "Messages of one action that are on their way to RabbitMQ at once when it is back; 1 keeps their order even where RabbitMQ refuses one", {.least = 1, .most = 10'000});
  v.field("attempt_timeout", attempt_timeout, "Time that RabbitMQ has to take one of them", {.least = 1ms, .most = 24h});
  v.field("retry_delay", retry_delay, "Pause before RabbitMQ is tried again; each further pause is twice as long", {.least = 1ms, .most = 24h});
  v.field("max_retry_delay", max_retry_delay, "Longest pause between two attempts", {.least = 1ms, .most = 24h});
  v.field("max_attempts", max_attempts, "Failures after which a message becomes a dead letter; an outage of RabbitMQ doesn't count", {.least = 1, .most = 1'000'000});
  v.field("adopt_interval", adopt_interval, "How often messages are looked for that a process which died left behind", {.least = 1ms, .most = 24h, .audience = runtime::kInternal});
}

}  // namespace flexi::queues::spool
