// SPDX-License-Identifier: Apache-2.0
// Publishes with QoS 1, at least once. Every connection is a clean session, so only the pipeline resends records.
// A record counts as stored once it and all before it are acknowledged.

#include <algorithm>
#include <deque>

#include "connectors/mqtt/connection.hpp"
#include "connectors/mqtt/mqtt.hpp"
#include "core/destination_traits.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/first_run.hpp"

namespace flexi::connectors::mqtt {

using core::Result;
using Clock = Connection::Clock;

namespace {

constexpr std::chrono::milliseconds kAckPollInterval{100};
constexpr std::size_t kMaxRepeats = 2048;
constexpr std::size_t kMaxInFlight = 256, kMaxInFlightBytes = std::size_t{2} << 20;

struct DestinationOptions : CommonOptions {
  bool retain = false;

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("retain", retain, "The server keeps the last message for later subscribers");
  }
};

class MqttDestination final
    : public core::Destination,
      public core::IdleResources,
      public drivers::FirstRunProbe,
      private Listener {
 public:
  MqttDestination(Server server, bool retain) : server_(std::move(server)), retain_(retain) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    const auto deadline = Clock::now() + kTimeout;
    if (connection_ && !connection_->read({})) connection_.reset();
    if (!connection_) {
      FLEXI_TRY(connection_, Connection::open(server_, std::chrono::seconds(0), *this, deadline));
      if (!server_.version_5)
        diagnostics().report("mqtt-refusals-hidden"_code,
                             "with MQTT 3.1.1, a message that the server's access rules drop counts as delivered",
                             "Check them, or use version=5");
    }
    auto result = publish_all(delivery.records, deadline);
    if (result) return result;
    if (!in_flight_.empty()) result.error().sent = core::Sent::maybe;
    connection_.reset();
    in_flight_.clear();
    in_flight_bytes_ = 0;
    window_ = 1;
    return result;
  }

  std::size_t max_batch_records() const override { return kMaxRepeats; }
  Result<std::string> probe() override { return Connection::probe(server_); }
  /// probe() changes the client id, which a server may refuse.
  Result<std::string> probe_first_run() override {
    FLEXI_TRY(Connection::open(server_, std::chrono::seconds(0), *this, Clock::now() + kTimeout));
    return std::string();
  }
  void release() override { connection_.reset(); }

 private:
  struct InFlight {
    core::Outgoing* outgoing;
    int packet_id;
    std::optional<int> reason{};  ///< of its PUBACK
  };

  Result<void> publish_all(std::span<core::Outgoing> records, Clock::time_point deadline) {
    for (auto next = records.begin();;) {
      const bool has_time = next == records.begin() || Clock::now() + kTimeout / 2.0 < deadline;
      while (has_time && next != records.end() && in_flight_.size() < window_ && in_flight_bytes_ < kMaxInFlightBytes) {
        FLEXI_TRY(publish(*next++));
      }
      if (in_flight_.empty()) return core::ok();
      if (Clock::now() >= deadline)
        return core::deadline_exceeded(server_.name + " did not acknowledge the messages in time");
      FLEXI_TRY(connection_->write());
      const auto received = connection_->read(kAckPollInterval);
      FLEXI_TRY(finish_acknowledged());
      if (!received) return received;
    }
  }

  Result<void> publish(core::Outgoing& outgoing) {
    topic_ = outgoing.target.empty() ? server_.topic : outgoing.target;
    auto packet_id = connection_->publish(topic_, outgoing.record, retain_);
    if (packet_id) {
      in_flight_.push_back({&outgoing, packet_id.value()});
      in_flight_bytes_ += outgoing.record.value_bytes().size();
      return core::ok();
    }
    if (packet_id.error().kind != core::ErrorKind::invalid_argument) return packet_id.error();
    outgoing.reject(std::move(packet_id).error());
    return core::ok();
  }

  Result<void> finish_acknowledged() {
    while (!in_flight_.empty() && in_flight_.front().reason) {
      auto& outgoing = *in_flight_.front().outgoing;
      const int reason = *in_flight_.front().reason;
      in_flight_.pop_front();
      in_flight_bytes_ -= outgoing.record.value_bytes().size();
      if (reason < MQTT_RC_UNSPECIFIED) outgoing.stored = true;
      else if (reason == MQTT_RC_PACKET_TOO_LARGE || reason == MQTT_RC_PAYLOAD_FORMAT_INVALID)
        outgoing.reject(refusal(server_.name, reason));
      else if (!outgoing.target.empty() && (reason == MQTT_RC_NOT_AUTHORIZED || reason == MQTT_RC_TOPIC_NAME_INVALID))
        outgoing.reject(refusal(server_.name + " (topic " + std::string(outgoing.target) + ")", reason));
      else return refusal(server_.name, reason);
      window_ = std::min(window_ + 1, kMaxInFlight);
    }
    return core::ok();
  }

  void on_published(int packet_id, int reason) override {
    const auto found = std::find_if(in_flight_.begin(), in_flight_.end(), [packet_id](const InFlight& each) {
      return each.packet_id == packet_id;
    });
    if (found != in_flight_.end()) found->reason = reason;
  }

  const Server server_;
  const bool retain_;
  std::string topic_;
  std::deque<InFlight> in_flight_;
  std::size_t in_flight_bytes_ = 0;
  /// Restarts at 1 after an error, so that retrying a refused record does not repeat its successors.
  std::size_t window_ = kMaxInFlight;
  std::unique_ptr<Connection> connection_;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  DestinationOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(to, options));
  if (mosquitto_pub_topic_check(server.topic.c_str()) != MOSQ_ERR_SUCCESS)
    return to.wrong("must name a single topic: + and # are only for sources");
  return std::unique_ptr<core::Destination>(std::make_unique<MqttDestination>(std::move(server), options.retain));
}

}  // namespace flexi::connectors::mqtt
