// SPDX-License-Identifier: Apache-2.0
// Subscribes with QoS 1 in a persistent session, at least once.
//
// The library queues a PUBACK for each message that it reads, so the connection writes only when everything read is
// committed. After a crash the server resends the unacknowledged messages first (MQTT 5, section 4.4).
//
// The checkpoint is "CLIENT_ID FILTER" once the subscription's retained messages are committed, and "-" after the
// session was lost. MQTT 3.1.1 sends retained messages at every SUBSCRIBE; the checkpoint identifies those repeats.
//
// A session that the user names outlives a change of topic, with its subscriptions. Their messages are acknowledged and
// skipped.

#include <utility>

#include "connectors/mqtt/connection.hpp"
#include "connectors/mqtt/drop_detector.hpp"
#include "connectors/mqtt/mqtt.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::mqtt {

using core::Result;
using std::chrono::milliseconds;
using Clock = Connection::Clock;

namespace {

constexpr milliseconds kOpenTimeout{5'000}, kFinalCommitTimeout{2'000}, kIdleWait{250}, kSilenceWhenDrained{1'000},
    kDropReportInterval{10'000};
constexpr std::int64_t kDefaultQueueLimit = 1'000;  ///< mosquitto's max_queued_messages
constexpr std::string_view kNoSession = "-";

struct SourceOptions : CommonOptions {
  milliseconds keep = std::chrono::days(30);

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("keep", keep, "How long the server keeps the session and its messages after a disconnect (MQTT 5)",
            {.least = std::chrono::minutes(1)});
  }
};

/// What the topics of a subscription's messages match. Empty: unknown, because servers have their own prefixes, such as
/// $queue/.
std::string delivered_filter(const std::string& filter) {
  constexpr std::string_view kShared = "$share/";
  if (filter.starts_with(kShared)) return filter.substr(filter.find('/', kShared.size()) + 1);
  return filter.starts_with('$') && !filter.starts_with("$SYS/") ? "" : filter;
}

/// MQTT cannot list a session's subscriptions, so this ends the likely ones: the topic, and each level above it with a
/// #.
Result<void> unsubscribe_from(Connection& connection, const std::string& topic) {
  for (auto slash = topic.find('/'); slash != topic.npos; slash = topic.find('/', slash + 1)) {
    FLEXI_TRY(connection.unsubscribe(topic.substr(0, slash) + "/#"));
  }
  FLEXI_TRY(connection.unsubscribe(topic));
  return topic.starts_with('$') ? core::ok() : connection.unsubscribe("#");
}

/// Reads over one connection.
class Subscriber final : private Listener {
 public:
  /// @param filter messages that do not match it are skipped; empty: none are
  Subscriber(const Server& server, std::string filter, core::Intake& intake)
      : server_(server), intake_(intake), filter_(std::move(filter)),
        subscription_(server.client_id + " " + server.topic),
        has_wildcards_(server.topic.find_first_of("+#") != std::string::npos) {}

  Result<void> run(std::chrono::seconds session_expiry) {
    FLEXI_TRY(const auto connection, Connection::open(server_, session_expiry, *this, Clock::now() + kOpenTimeout));
    FLEXI_TRY(connection->subscribe());
    auto ended = receive(*connection);
    report_drops();
    return ended;
  }

 private:
  Result<void> receive(Connection& connection) {
    for (int idle_reads = 0; commit();) {
      if (!former_topic_.empty()) {
        FLEXI_TRY(unsubscribe_from(connection, std::exchange(former_topic_, {})));
      }
      FLEXI_TRY(connection.write());
      if (intake_.stopping()) break;
      idle_ = true;
      if (auto received = connection.read(kIdleWait); !received) {
        push();  // messages with QoS 0 are not sent again
        return received;
      }
      if (idle_) finish_retained();
      // MQTT cannot tell how many messages are waiting.
      idle_reads = idle_ && subscribed_ ? idle_reads + 1 : 0;
      if (Clock::now() >= next_drop_report_) report_drops();
      if (idle_reads * kIdleWait < kSilenceWhenDrained) continue;
      check_backlog();
      intake_.report_caught_up();
    }
    return core::ok();
  }

  void report_drops() {
    const auto dropped = drops_.take_dropped();
    if (dropped == 0) return;
    next_drop_report_ = Clock::now() + kDropReportInterval;
    intake_.report_lost(dropped, "the server skipped their packet ids, so they expired or its queue was full (in "
                                 "mosquitto, raise max_queued_messages)");
  }

  /// A drop leaves a gap only once a later message arrives, and --drain does not wait for one.
  void check_backlog() {
    if (std::exchange(has_caught_up_, true) || live_count_ != kDefaultQueueLimit) return;
    intake_.diagnostics().report(
        "mqtt-queue-full"_code,
        "exactly 1,000 messages were waiting, which is mosquitto's default limit, so later ones may have been dropped",
        "raise its max_queued_messages");
  }

  bool wants_packets() const override { return !intake_.stopping(); }

  void on_connected(bool session_present) override {
    if (intake_.checkpoint() != subscription_) return;
    has_retained_ = session_present;
    skip_retained_ = session_present && !server_.version_5;
    if (session_present) return;
    checkpoint_ = kNoSession;
    intake_.report_lost(
        0, "the server no longer has the session, so messages published since the last connection are missing");
  }

  void on_subscribed(int granted_qos) override {
    subscribed_ = true;
    idle_ = false;
    intake_.report_connected();
    if (granted_qos == 0)
      intake_.report_lost(
          0, "the server grants only QoS 0, so messages are lost whenever the connection is down (allow QoS 1 there)");
  }

  void on_message(const mosquitto_message& message, const mosquitto_property* properties) override {
    idle_ = false;
    if (message.qos > 0) drops_.note(message.mid);
    if (message.qos > 0 && !message.retain) ++live_count_;
    if (dropped_ || (message.retain && skip_retained_ && subscribed_)) return;
    if (skip_former_topic(message.topic)) return;
    if (!message.retain) finish_retained();
    auto record = properties_.read(properties);
    record.value =
        std::string_view(static_cast<const char*>(message.payload), static_cast<std::size_t>(message.payloadlen));
    if (has_wildcards_ && !record.key) record.key = message.topic;
    unpushed_ = true;
    if (!intake_.add(record, {.topic = message.topic})) push();
  }

  bool skip_former_topic(const char* topic) {
    bool matches = true;
    if (filter_.empty() || mosquitto_topic_matches_sub(filter_.c_str(), topic, &matches) != MOSQ_ERR_SUCCESS || matches)
      return false;
    if (std::exchange(has_skipped_, true)) return true;
    former_topic_ = topic;
    intake_.diagnostics().report("mqtt-session-reused"_code,
                                 "messages of other topics, such as " + former_topic_ + ", are skipped: the session " +
                                     server_.client_id + " has an earlier subscription",
                                 "use one client_id for each topic");
    return true;
  }

  /// Retained messages directly follow the SUBACK. Silence or a live message marks their end.
  void finish_retained() {
    if (subscribed_ && !std::exchange(has_retained_, true)) checkpoint_ = subscription_;
  }

  void push() {
    if (!dropped_ && (unpushed_ || !checkpoint_.empty())) dropped_ = !intake_.push(std::exchange(checkpoint_, {}));
    unpushed_ = false;
  }

  /// @return false: the source is stopping, and some messages must not be acknowledged
  bool commit() {
    push();
    if (dropped_) return false;
    while (!intake_.flush(kIdleWait))
      if (intake_.stopping()) return intake_.flush(kFinalCommitTimeout);
    return true;
  }

  const Server& server_;
  core::Intake& intake_;
  const std::string filter_, subscription_;
  const bool has_wildcards_;
  PropertyReader properties_;
  std::string_view checkpoint_;  ///< for the next push
  bool subscribed_ = false, has_retained_ = false, skip_retained_ = false;
  std::string former_topic_;  ///< to unsubscribe from
  DropDetector drops_{Connection::kMaxInFlight};
  Clock::time_point next_drop_report_{};
  std::int64_t live_count_ = 0;  ///< messages with QoS 1 that were not retained ones
  bool has_skipped_ = false, has_caught_up_ = false;
  bool idle_ = false, unpushed_ = false, dropped_ = false;
};

class MqttSource final : public core::Source {
 public:
  MqttSource(Server server, std::string filter, std::chrono::seconds session_expiry)
      : server_(std::move(server)), filter_(std::move(filter)), session_expiry_(session_expiry) {}

  Result<void> run(core::Intake& intake) override { return Subscriber(server_, filter_, intake).run(session_expiry_); }
  bool redelivers() const override { return true; }
  Result<std::string> probe() override { return Connection::probe(server_); }

 private:
  const Server server_;
  const std::string filter_;
  const std::chrono::seconds session_expiry_;
};

/// Depends on the filter, because a session keeps its old subscriptions. Servers store this name, so it must never
/// change.
std::string default_client_id(const drivers::Endpoint& from) {
  std::uint32_t hash = 2'166'136'261;  // FNV-1a
  for (unsigned char c : from.path) hash = (hash ^ c) * 16'777'619;
  return from.reader + "-" + std::to_string(hash);
}

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  SourceOptions options;
  options.client_id = default_client_id(from);
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(from, options));
  if (server.client_id.empty())
    return from.wrong("option client_id is empty: the server needs it to resume the session");
  if (mosquitto_sub_topic_check(server.topic.c_str()) != MOSQ_ERR_SUCCESS)
    return from.wrong("is not a topic filter: + matches one level, as in sensors/+/kitchen, and a final # matches all "
                      "remaining levels");
  auto filter = from.option("client_id").empty() ? "" : delivered_filter(server.topic);
  return std::unique_ptr<core::Source>(std::make_unique<MqttSource>(
      std::move(server), std::move(filter), std::chrono::duration_cast<std::chrono::seconds>(options.keep)));
}

}  // namespace flexi::connectors::mqtt
