// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/redelivery.hpp"

#include <algorithm>
#include <utility>

namespace flexi::connectors::nats {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kRequestTimeout{5'000}, kObserveInterval{100};
constexpr milliseconds kStalePullLifetime{1'000};  ///< longer than a pull of our previous connection can last
constexpr milliseconds kExpiryMargin{500}, kMaxExpiryWait{120'000};
constexpr std::uint64_t kMaxNakRange = 1'000'000, kNaksPerRoundTrip = 4096;
/// nats-server 2.9 lowers the last delivered sequence whenever it picks a redelivery for a pull whose client has gone.
constexpr std::uint64_t kLastDeliveredMargin = 256;

/// The server does not list the unacknowledged sequences, but ignores a NAK for any other.
/// @return false: the server does not take these acknowledgement subjects, or the source is stopping
Result<bool> nak_range(Client& client, core::Intake& intake, const ConsumerInfo& consumer, std::uint64_t first,
                       std::string_view nak) {
  const auto prefix = "$JS.ACK." + consumer.stream + "." + consumer.name + ".1.",
             suffix = "." + std::to_string(consumer.deliveries) + ".0.0";
  const auto last = consumer.last_delivered + kLastDeliveredMargin;
  for (auto sequence = first; sequence <= last; ++sequence) {
    const auto subject = prefix + std::to_string(sequence) + suffix;
    if (sequence != last && sequence % kNaksPerRoundTrip != 0) {
      append_publish(client.output(), subject, {}, {}, nak);
      continue;
    }
    FLEXI_TRY(const auto reply, client.request(subject, nak, Clock::now() + kRequestTimeout));
    if (!reply || intake.stopping()) return false;
  }
  return true;
}

/// @return whether the messages are now queued for redelivery, in order
Result<bool> request_redelivery(Client& client, core::Intake& intake, const StreamInfo& stream,
                                const ConsumerInfo& consumer) {
  const auto first = std::max(consumer.ack_floor + 1, stream.first_sequence);
  if (consumer.last_delivered > first + kMaxNakRange) return false;
  // An interrupted recovery leaves later messages in the redelivery queue. A NAK with a delay removes a message from
  // it; a plain one appends it.
  FLEXI_TRY(const bool emptied, nak_range(client, intake, consumer, first, R"(-NAK {"delay":30000000000})"));
  if (!emptied) return false;
  return nak_range(client, intake, consumer, first, "-NAK");
}

std::chrono::nanoseconds time_until_expiry(const ConsumerInfo& consumer) {
  const auto now = std::chrono::system_clock::now();
  return consumer.ack_wait + kExpiryMargin - (now - std::min(now, consumer.last_delivery_at.value_or(now)));
}

}  // namespace

Result<void> await_redelivery(Client& client, core::Intake& intake, const StreamInfo& stream, ConsumerInfo consumer,
                              Ownership ownership) {
  const auto start = Clock::now();
  const auto expiry = time_until_expiry(consumer);
  bool may_request = ownership == Ownership::own;
  while (consumer.unacknowledged > 0 && intake.sleep(kObserveInterval)) {
    const auto before = consumer;
    FLEXI_TRY(consumer, JetStreamApi(client, Clock::now() + kRequestTimeout).consumer_info(before.stream, before.name));
    const auto waited = Clock::now() - start;
    const bool pulling = consumer.waiting_pulls > 0 || consumer.deliveries != before.deliveries;
    if (pulling && waited > kStalePullLifetime) break;
    if (pulling || consumer.unacknowledged != before.unacknowledged) continue;
    if (std::exchange(may_request, false)) {
      FLEXI_TRY(const bool queued, request_redelivery(client, intake, stream, consumer));
      if (queued) break;
    }
    if (waited >= expiry || expiry > kMaxExpiryWait) break;
  }
  return core::ok();
}

}  // namespace flexi::connectors::nats
