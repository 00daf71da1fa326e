// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a durable pull consumer. Each message is acknowledged after the intake has committed it. Acknowledgements are
// individual, because a cumulative one would also cover the messages of other members.
//
// The server keeps the position. The checkpoint, "CREATED:CONSUMER_SEQUENCE:STREAM_SEQUENCE" of the last message, only
// serves to detect messages that the stream removed before they were delivered. The stream sequence is 0 after a
// redelivery.

#include <deque>
#include <string>
#include <vector>

#include "connectors/nats/jetstream.hpp"
#include "connectors/nats/message.hpp"
#include "core/source.hpp"

namespace flexi::connectors::nats {

/// Lifetime/threads: one Source::run()
class StreamReader {
 public:
  StreamReader(Client& client, core::Intake& intake, const StreamInfo& stream, ConsumerInfo consumer);

  core::Result<void> run();

 private:
  /// Each pull has its own inbox, so that its messages can be counted.
  struct Pull {
    Client::Inbox inbox;
    std::uint64_t requested = 0, remaining = 0;
    Clock::time_point expires{};
  };
  /// Encoded acknowledgements, to be sent once the intake has committed `end` records.
  struct PendingAcks {
    std::string operations;
    std::uint64_t end = 0;
  };

  core::Result<void> step();
  core::Result<void> finish();
  void send_acks();
  void send_pulls();
  std::uint64_t outstanding() const;
  core::Result<bool> receive(std::chrono::milliseconds wait);
  core::Result<void> on_frame(const Frame& frame);
  core::Result<void> on_status(Pull& pull, std::string_view status);
  void add(const Frame& frame, const DeliveryInfo& delivery);
  void push();
  std::string checkpoint() const;

  Client& client_;
  core::Intake& intake_;
  const ConsumerInfo consumer_;
  const std::string partition_;
  const bool gaps_are_losses_;
  MessageDecoder decoder_;
  std::vector<Pull> pulls_;
  std::uint64_t pull_size_;  ///< adapts to the size of the messages
  std::size_t unanswered_pulls_ = 0, empty_pulls_ = 0;

  std::uint64_t added_ = 0, pushed_ = 0, acknowledged_ = 0;
  std::uint64_t open_bytes_ = 0, lost_ = 0;
  bool batch_full_ = false;
  bool dropped_ = false;  ///< the intake refused a batch, so it must get no later message
  DeliveryInfo last_;
  std::string open_acks_, dedup_key_;
  std::deque<PendingAcks> pending_;
};

}  // namespace flexi::connectors::nats
