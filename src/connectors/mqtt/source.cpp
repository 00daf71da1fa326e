// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/connection.hpp"
#include "connectors/mqtt/mqtt.hpp"

namespace flexi::connectors::mqtt {

using core::Result;
using std::chrono::milliseconds;
using Clock = Connection::Clock;

namespace {

constexpr std::chrono::seconds kPatience{5};
constexpr milliseconds kLook{500};

struct SourceOptions : CommonOptions {
  milliseconds keep = std::chrono::hours(24 * 30);

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("keep", keep, "How long the server keeps messages for us while we are away (MQTT 5)", {.least = std::chrono::minutes(1)});
  }
};

class MqttSource final : public Source, private Listener {
 public:
  MqttSource(Server server, std::chrono::seconds keep)
      : server_(std::move(server)), keep_(keep), wild_(server_.topic.find_first_of("+#") != std::string::npos) {}

  Result<void> run(Intake& intake) override {
    intake_ = &intake;
    all_given_ = true;
    FLEXI_TRY(auto connection, Connection::open(server_, keep_, *this, Clock::now() + kPatience));
    FLEXI_TRY(connection->subscribe());
    for (bool said = false; settle();) {
      // All that has come is in our queue, and only now its acknowledgements leave.
      FLEXI_TRY(connection->write());
      if (intake.stopping()) break;
      FLEXI_TRY(connection->read(kLook));
      if (!said && connection->subscribed()) intake.connected(), said = true;
    }
    return core::ok();
  }

  Result<std::string> look() override { return Connection::look(server_); }

 private:
  /// @return false: not all of it will be taken any more
  bool settle() {
    while (all_given_ && !intake_->settle(kLook))
      if (intake_->stopping()) return intake_->settle(kPatience);
    return all_given_;
  }

  void on_message(const mosquitto_message& message, const mosquitto_property* properties) override {
    Incoming incoming;
    incoming.content.bytes.assign(static_cast<const char*>(message.payload), static_cast<std::size_t>(message.payloadlen));
    read_properties(properties, incoming.content);
    if (wild_ && incoming.content.key.empty()) incoming.content.key = message.topic;  // the messages of one topic have an order
    all_given_ = all_given_ && intake_->give(std::move(incoming));
  }
  void on_published(int, int) override {}

  const Server server_;
  const std::chrono::seconds keep_;
  const bool wild_;
  Intake* intake_ = nullptr;
  bool all_given_ = true;
};

/// Sources of one action are clients of their own, and one that reads another topic must not find the subscription to the old one.
std::string client_of(const Endpoint& from) {
  std::uint32_t hash = 2'166'136'261;  // FNV-1a: the same in every version of this program
  for (unsigned char c : from.path) hash = (hash ^ c) * 16'777'619;
  return from.reader + "-" + std::to_string(hash);
}

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  SourceOptions options;
  options.client_id = client_of(from);
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(from, options));
  if (server.client_id.empty()) return from.wrong("option client_id is empty: by it the server knows what we have not had");
  if (mosquitto_sub_topic_check(server.topic.c_str()) != MOSQ_ERR_SUCCESS)
    return from.wrong("is no topic filter: + stands for one level, as in sensors/+/kitchen, and # at the end for all that follow");
  return std::unique_ptr<Source>(std::make_unique<MqttSource>(std::move(server), std::chrono::duration_cast<std::chrono::seconds>(options.keep)));
}

}  // namespace flexi::connectors::mqtt
