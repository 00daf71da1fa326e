// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/consumer.hpp"

#include <algorithm>
#include <utility>

namespace flexi::connectors::kafka {

using core::Result;

namespace {

constexpr std::size_t kFetchBytes = 256 << 10;  ///< estimated from the first record

bool has_fetch_queue_backoff() { return rd_kafka_version() >= 0x02020000; }

Address::Properties consumer_defaults() {
  Address::Properties properties{{"auto.offset.reset", "earliest"},     {"enable.auto.commit", "false"},
                                 {"enable.auto.offset.store", "false"}, {"enable.partition.eof", "true"},
                                 {"queued.min.messages", "32768"},      {"queued.max.messages.kbytes", "16384"}};
  if (has_fetch_queue_backoff()) properties["fetch.queue.backoff.ms"] = "10";
  return properties;
}

}  // namespace

Consumer::Consumer(const Address& address) : client_(address.with_defaults(consumer_defaults())) {}

Result<void> Consumer::open(Client::Callbacks callbacks) {
  FLEXI_TRY(client_.open(RD_KAFKA_CONSUMER, std::move(callbacks)));
  queue_.reset(rd_kafka_queue_get_consumer(client_.handle()));
  read_ahead_records_ = client_.number("queued.min.messages");
  read_ahead_bytes_ = client_.number("queued.max.messages.kbytes") * 1024;
  return core::ok();
}

Result<void> Consumer::assign(const Offsets& start) {
  if (auto code = rd_kafka_assign(client_.handle(), client_.list_of(start).get())) return client_.error_of(code);
  assigned_ = start;
  return core::ok();
}

void Consumer::unassign() {
  rd_kafka_assign(client_.handle(), nullptr);
  assigned_.clear();
}

std::span<rd_kafka_message_t* const> Consumer::fetch(std::size_t max_records, std::chrono::milliseconds timeout) {
  release_messages();
  take(1, timeout);
  if (count_ == 0) return {};
  take(std::min({max_records - 1, kMaxFetchRecords - 1, kFetchBytes / (messages_[0]->len + 1)}), {});
  if (!has_fetch_queue_backoff()) wake_fetchers();
  return {messages_.data(), count_};
}

void Consumer::take(std::size_t max_records, std::chrono::milliseconds timeout) {
  const auto taken = rd_kafka_consume_batch_queue(queue_.get(), static_cast<int>(timeout.count()),
                                                  messages_.data() + count_, max_records);
  if (taken > 0) count_ += static_cast<std::size_t>(taken);
}

// Before librdkafka 2.2, a broker thread that finds the read-ahead queue full sleeps for up to a second, however soon
// the queue drains. Any request wakes it, so this sends a cheap one to each leader and ignores the answer.
void Consumer::wake_fetchers() {
  records_since_wake_ += count_;
  for (std::size_t i = 0; i < count_; ++i) bytes_since_wake_ += messages_[i]->len;
  if (records_since_wake_ < read_ahead_records_ / 3 && bytes_since_wake_ < read_ahead_bytes_ / 3) return;
  records_since_wake_ = bytes_since_wake_ = 0;
  static_cast<void>(client_.offsets_at(assigned_, RD_KAFKA_OFFSET_END, Clock::now()));
}

void Consumer::release_messages() {
  for (std::size_t i = 0; i < count_; ++i) rd_kafka_message_destroy(messages_[i]);
  count_ = 0;
}

}  // namespace flexi::connectors::kafka
