// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/id_scanner.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "connectors/kafka/message.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

Address scanning_address(Address address) {
  if (address.properties.erase("transactional.id") > 0) address.properties["isolation.level"] = "read_committed";
  return address.with_defaults({{"group.id", "flexiconnect"}});  // librdkafka requires a group, which is never joined
}

}  // namespace

IdScanner::IdScanner(const Address& address)
    : consumer_(scanning_address(address)), skips_aborted_(address.properties.contains("transactional.id")) {}

Offsets limit_to_newest(Offsets starts, const Offsets& ends, std::int64_t budget) {
  std::vector<std::pair<std::int64_t, std::int32_t>> lengths;
  for (const auto& [partition, start] : starts)
    lengths.emplace_back(std::max<std::int64_t>(ends.at(partition) - start, 0), partition);
  std::sort(lengths.begin(), lengths.end());
  auto remaining = std::ssize(lengths);
  for (const auto& [length, partition] : lengths) {
    const auto share = std::min(length, budget / remaining--);
    starts[partition] = ends.at(partition) - share;
    budget -= share;
  }
  return starts;
}

Result<void> IdScanner::open(const Offsets& starts, const Offsets& ends) {
  FLEXI_TRY(consumer_.open({}));
  for (const auto& entry : starts) ends_[entry.first] = ends.at(entry.first);
  // Without metadata, librdkafka looks for the leaders only at its next one-second tick.
  static_cast<void>(consumer_.client().partition_count(Clock::now()));
  return consumer_.assign(starts);
}

Result<bool> IdScanner::read(const std::function<void(std::string_view id)>& found, Clock::time_point deadline) {
  auto& client = consumer_.client();
  while (!ends_.empty()) {
    if (Clock::now() >= deadline) return false;
    if (client.was_disconnected()) {
      FLEXI_TRY(client.partition_count(deadline));
    }
    for (const auto* message : consumer_.fetch(Consumer::kMaxFetchRecords, std::chrono::milliseconds(100))) {
      if (message->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return true;
      if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        // Another producer's open transaction hides what follows it, until it ends.
        if (const auto end = ends_.find(message->partition);
            end != ends_.end() && (!skips_aborted_ || message->offset >= end->second))
          ends_.erase(end);
      } else if (message->err) {
        if (auto error = client.error_of(message->err); error.kind == core::ErrorKind::not_found) return error;
      } else if (const auto end = ends_.find(message->partition); end != ends_.end()) {
        for_each_header(*message, [&found](const core::Header& header) {
          if (header.name == kIdHeader && header.value) found(*header.value);
        });
        if (message->offset + 1 >= end->second) ends_.erase(end);
      }
    }
  }
  return true;
}

}  // namespace flexi::connectors::kafka
