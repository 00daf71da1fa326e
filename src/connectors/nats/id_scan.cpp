// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/id_scan.hpp"

#include <algorithm>
#include <functional>

#include "connectors/nats/message.hpp"

namespace flexi::connectors::nats {

using core::Result;

namespace {

constexpr std::size_t kMaxScannedIds = 2'000'000;
constexpr std::uint64_t kScanBatch = 2048;
constexpr std::hash<std::string_view> kHash;

/// Two templates may send one record to two subjects of the same filter, so the subject stays part of its id.
std::size_t scanned_hash_of(const core::Outgoing& outgoing) {
  return outgoing.target.empty() ? kHash(outgoing.id)
                                 : kHash(std::string(outgoing.id).append("@").append(outgoing.target));
}

}  // namespace

/// A scan by time begins before the oldest undelivered record was accepted, so it includes whatever a checkpoint would
/// find.
bool IdScan::covers(const ScanStart& start) const {
  return start.sequence != 0 || (start_.sequence == 0 && start_.time <= start.time);
}

Result<void> IdScan::mark_stored(Client& client, const std::string& stream, std::span<core::Outgoing> records,
                                 Clock::time_point deadline) {
  if (!complete_ && std::max<std::uint64_t>(next_.sequence, 1) <= last_sequence_) {
    FLEXI_TRY(read(client, stream, records, deadline));
    std::sort(hashes_.begin(), hashes_.end());
    complete_ = true;
  }
  for (auto& outgoing : records)
    outgoing.stored = std::binary_search(hashes_.begin(), hashes_.end(), scanned_hash_of(outgoing));
  return core::ok();
}

Result<void> IdScan::read(Client& client, const std::string& stream, std::span<const core::Outgoing> records,
                          Clock::time_point deadline) {
  std::vector<std::size_t> wanted;
  for (const auto& outgoing : records) wanted.push_back(scanned_hash_of(outgoing));
  std::sort(wanted.begin(), wanted.end());

  FLEXI_TRY(const auto scanner, JetStreamApi(client, deadline).create_scanner(stream, next_));
  const auto inbox = client.open_inbox();
  const auto suffix = "@" + client.server().subject;
  for (std::uint64_t remaining = scanner.undelivered, requested = 0;
       remaining > 0 && next_.sequence <= last_sequence_;) {
    if (requested == 0) {
      if (Clock::now() + std::chrono::milliseconds(200) > deadline)
        return client.failure("still searching the stream for messages that were already delivered");
      requested = std::min({remaining, kScanBatch, scanner.max_pull_messages});
      pull(client, scanner, inbox, {.messages = requested});
    }
    FLEXI_TRY(const auto* frame, client.expect(deadline));
    if (frame->subscription != inbox.subscription) continue;
    const auto delivery = DeliveryInfo::parse(frame->reply);
    // The rest has been removed.
    if (!delivery && (frame->status().starts_with("404") || frame->status().starts_with("408"))) break;
    if (!delivery) return client.failure("cannot search the stream: " + std::string(frame->status()));
    auto id = message_id_of(frame->headers);
    if (id.ends_with(suffix)) id.remove_suffix(suffix.size());
    const auto hash = kHash(id);
    if (!id.empty() && (hashes_.size() < kMaxScannedIds || std::binary_search(wanted.begin(), wanted.end(), hash)))
      hashes_.push_back(hash);
    next_.sequence = delivery->stream_sequence + 1;
    remaining = delivery->remaining;
    --requested;
  }
  client.unsubscribe(inbox.subscription);
  return core::ok();
}

}  // namespace flexi::connectors::nats
