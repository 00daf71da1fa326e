// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/written.hpp"

#include <algorithm>

#include "connectors/kafka/message.hpp"

namespace flexi::connectors::kafka {

using core::Result;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::chrono::milliseconds kServerAnswer{2'000};

}  // namespace

// Also what others have not committed yet: behind it may stand messages of ours. librdkafka wants a group, which is never joined.
Written::Written(const Address& address, core::Timestamp since)
    : address_(address.with({{"group.id", "flexiconnect"},
                             {"enable.partition.eof", "true"},
                             {"isolation.level", "read_uncommitted"},
                             {"enable.auto.commit", "false"}})),
      since_(since), cluster_(address_) {}

Result<void> Written::begin() {
  if (!cluster_.handle()) {
    FLEXI_TRY(cluster_.open_consumer({}));
  }
  FLEXI_TRY(const auto partitions, cluster_.find_topic(kServerAnswer));
  const auto offsets = Cluster::new_partitions();
  const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(since_.time_since_epoch()).count();
  for (std::int32_t i = 0; i < partitions; ++i) rd_kafka_topic_partition_list_add(offsets.get(), address_.topic.c_str(), i)->offset = time;
  if (auto code = rd_kafka_offsets_for_times(cluster_.handle(), offsets.get(), static_cast<int>(kServerAnswer.count()))) return cluster_.error_of(code);
  const auto wanted = Cluster::new_partitions();
  ends_.clear();
  for (std::int32_t i = 0; i < partitions; ++i) {
    std::int64_t first = 0, end = 0;
    if (auto code = rd_kafka_query_watermark_offsets(cluster_.handle(), address_.topic.c_str(), i, &first, &end, static_cast<int>(kServerAnswer.count())))
      return cluster_.error_of(code);
    // A topic may have no time stamps, which looks as if nothing had been written since.
    const auto begin = std::max({first, end - kMostMessages / partitions, offsets->elems[i].offset});
    if (begin >= end) continue;
    rd_kafka_topic_partition_list_add(wanted.get(), address_.topic.c_str(), i)->offset = begin;
    ends_[i] = end;
  }
  if (auto code = rd_kafka_assign(cluster_.handle(), wanted.get())) return cluster_.error_of(code);
  begun_ = true;
  return core::ok();
}

Result<bool> Written::read(Clock::time_point until) {
  if (!begun_) {
    FLEXI_TRY(begin());
  }
  while (!ends_.empty()) {
    if (Clock::now() >= until) return false;
    const Message message(rd_kafka_consumer_poll(cluster_.handle(), 100));
    if (!message) continue;
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      ends_.erase(message->partition);
    } else if (message->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
      return true;  // a login that may only write: better twice than never
    } else if (!message->err) {
      for_each_header(*message, [this](std::string_view name, std::string_view value) {
        if (name == kIdHeader) ids_.emplace(value);
      });
      const auto end = ends_.find(message->partition);
      if (end != ends_.end() && message->offset + 1 >= end->second) ends_.erase(end);
    }
  }
  return true;
}

}  // namespace flexi::connectors::kafka
