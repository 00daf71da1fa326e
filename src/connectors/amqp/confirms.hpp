// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/amqp/connection.hpp"

namespace flexi::connectors::amqp {

/// Collects RabbitMQ's answers to one round of publications.
class Confirms final : public drivers::amqp::ChannelUser {
 public:
  enum class Outcome : std::uint8_t { unknown, stored, refused, unroutable };

  /// Publications are numbered from 1 on each channel. Requires an empty round.
  void begin_channel();
  void add(std::string_view id);
  void end_round();

  std::size_t size() const { return entries_.size(); }
  std::size_t unanswered() const { return unanswered_; }
  Outcome outcome(std::size_t index) const { return entries_[index].outcome; }
  std::string_view id(std::size_t index) const {
    return std::string_view(ids_).substr(entries_[index].id_start, entries_[index].id_size);
  }
  /// Why RabbitMQ closed the channel, if it did.
  const std::optional<drivers::amqp::MethodReply>& refusal() const { return refusal_; }

  void on_confirm(std::uint64_t tag, bool multiple, bool ack) override;
  void on_return(std::uint16_t code, std::string text, std::string routing_key,
                 drivers::amqp::Message message) override;
  void on_channel_closed(const drivers::amqp::MethodReply& why) override { refusal_ = why; }

 private:
  struct Entry {
    std::size_t id_start, id_size;
    Outcome outcome = Outcome::unknown;
  };
  void settle(std::size_t index, Outcome outcome);
  bool settle_returned(std::string_view returned_id);

  std::uint64_t first_tag_ = 1;
  std::vector<Entry> entries_;
  std::string ids_;
  std::size_t unanswered_ = 0, first_unanswered_ = 0;
  std::optional<drivers::amqp::MethodReply> refusal_;
};

}  // namespace flexi::connectors::amqp
