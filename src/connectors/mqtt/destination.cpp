// SPDX-License-Identifier: Apache-2.0
#include <map>

#include "connectors/mqtt/connection.hpp"
#include "connectors/mqtt/mqtt.hpp"

namespace flexi::connectors::mqtt {

using core::Result;
using Clock = Connection::Clock;

namespace {

constexpr std::chrono::milliseconds kWait{100};

struct DestinationOptions : CommonOptions {
  bool retain = false;

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("retain", retain, "The server keeps the last message for those who subscribe later");
  }
};

class MqttDestination final : public Destination, private Listener {
 public:
  MqttDestination(Server server, bool retain) : server_(std::move(server)), retain_(retain) {}

  void deliver(std::span<Outgoing> messages) override {
    const auto until = Clock::now() + kLongest;
    if (connection_ && !connection_->read(std::chrono::milliseconds(0))) connection_.reset();  // it ended in the meantime
    if (!connection_) {
      auto opened = Connection::open(server_, std::chrono::seconds(0), *this, until);
      if (!opened) {
        for (auto& message : messages) message.answer = opened.error();
        return;
      }
      connection_ = std::move(opened).value();
    }
    for (auto& message : messages) {
      auto number = connection_->publish(message.content, retain_);
      if (number) waiting_.emplace(number.value(), &message);
      else message.answer = std::move(number).error();
    }
    const auto result = wait(until);
    if (waiting_.empty()) return;
    auto error = result ? core::deadline_exceeded(server_.name + " has not acknowledged in time") : result.error();
    error.sent = core::Sent::maybe;
    for (auto& [number, message] : waiting_) message->answer = error;
    waiting_.clear();
    connection_.reset();  // it would send them again by itself
  }

  Result<std::string> look() override { return Connection::look(server_); }

 private:
  Result<void> wait(Clock::time_point until) {
    while (!waiting_.empty() && Clock::now() < until) {
      FLEXI_TRY(connection_->write());
      FLEXI_TRY(connection_->read(kWait));
    }
    return core::ok();
  }

  void on_published(int number, int reason) override {
    const auto found = waiting_.find(number);
    if (found == waiting_.end()) return;
    if (reason >= MQTT_RC_UNSPECIFIED) found->second->answer = refusal(server_.name, reason);
    waiting_.erase(found);
  }
  void on_message(const mosquitto_message&, const mosquitto_property*) override {}

  const Server server_;
  const bool retain_;
  std::map<int, Outgoing*> waiting_;  ///< by the number that the server acknowledges
  std::unique_ptr<Connection> connection_;
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  DestinationOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(to, options));
  if (mosquitto_pub_topic_check(server.topic.c_str()) != MOSQ_ERR_SUCCESS) return to.wrong("names no single topic: + and # are for sources");
  return std::unique_ptr<Destination>(std::make_unique<MqttDestination>(std::move(server), options.retain));
}

}  // namespace flexi::connectors::mqtt
