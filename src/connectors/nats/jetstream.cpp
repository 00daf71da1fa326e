// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/jetstream.hpp"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "core/destination.hpp"
#include "core/error_codes.hpp"
#include "core/timestamp.hpp"
#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::nats {

namespace json = boost::json;
using core::Result;
using std::chrono::nanoseconds;

namespace {

constexpr nanoseconds kAckWait = std::chrono::seconds(30);
constexpr std::uint64_t kMaxAckPending = 32'768;
constexpr std::uint64_t kNotEnabledForAccount = 10039, kMessageTooLarge = 10054, kNotEnabled = 10076,
                        kHeadersTooLarge = 10097;

/// Null if the text is not JSON.
json::value parse_json(std::string_view text) {
  json::error_code ignored;
  return json::parse(text, ignored);
}

const json::value& value_at(const json::value& root, std::string_view pointer) {
  static const json::value missing;
  json::error_code ignored;
  const auto* found = root.find_pointer(pointer, ignored);
  return found ? *found : missing;
}

/// The server writes 0, -1 or nothing for a value that is not set.
std::uint64_t number_at(const json::value& root, std::string_view pointer, std::uint64_t unset = 0) {
  const auto* number = value_at(root, pointer).if_int64();
  return number && *number > 0 ? static_cast<std::uint64_t>(*number) : unset;
}

std::string text_at(const json::value& root, std::string_view pointer) {
  const auto* text = value_at(root, pointer).if_string();
  return text ? std::string(*text) : std::string();
}

std::vector<std::string> texts_at(const json::value& root, std::string_view pointer) {
  std::vector<std::string> texts;
  if (const auto* array = value_at(root, pointer).if_array())
    for (const auto& element : *array) texts.push_back(text_at(element, ""));
  return texts;
}

/// core::parse_rfc3339 keeps only microseconds.
Result<std::uint64_t> parse_unix_nanoseconds(std::string text) {
  std::string fraction;
  if (const auto dot = text.find('.'); dot != text.npos) {
    fraction = text.substr(dot + 1, text.find_first_not_of("0123456789", dot + 1) - dot - 1);
    text.erase(dot, fraction.size() + 1);
  }
  fraction.resize(9, '0');
  FLEXI_TRY(const auto seconds, core::parse_rfc3339(text));
  return static_cast<std::uint64_t>(core::to_unix_micros(seconds)) * 1000 +
         drivers::tcp::parse_decimal(fraction).value_or(0);
}

constexpr std::string_view kWorkQueueConflict = "work-queue-conflict";

/// @return unimplemented if JetStream is not enabled
Result<json::value> call_api(Client& client, const std::string& operation, const json::object& body,
                             Clock::time_point deadline) {
  const auto& name = client.server().name;
  FLEXI_TRY(const auto text,
            client.request("$JS.API." + operation, body.empty() ? "" : json::serialize(body), deadline));
  auto reply = parse_json(text.value_or(""));
  const auto status = number_at(reply, "/error/code"), code = number_at(reply, "/error/err_code");
  if (!text || code == kNotEnabled || code == kNotEnabledForAccount)
    return core::unimplemented(name + ": JetStream is not enabled for this login");
  if (!reply.is_object()) return client.failure("the reply to " + operation + " is not a JSON object");
  if (status == 0) return Result<json::value>(BOOST_OUTCOME_V2_NAMESPACE::success(std::move(reply)));
  const auto description = text_at(reply, "/error/description");
  const auto message = name + ": " + operation + ": " + description;
  if (description.contains("workqueue")) return core::with_code(kWorkQueueConflict, core::invalid_argument(message));
  return status == 404   ? core::not_found(message)
         : status == 503 ? core::unavailable(message)
                         : core::invalid_argument(message);
}

Result<ConsumerInfo> consumer_of(const Result<json::value>& result) {
  if (!result) return result.error();
  const auto& reply = result.value();
  const auto last_active = core::parse_rfc3339(text_at(reply, "/delivered/last_active"));
  return ConsumerInfo{
      .stream = text_at(reply, "/stream_name"),
      .name = text_at(reply, "/name"),
      .filter = text_at(reply, "/config/filter_subject"),
      .config = json::serialize(value_at(reply, "/config")),
      .has_bodies = value_at(reply, "/config/headers_only") != true,
      .expects_acks = text_at(reply, "/config/ack_policy") != "none",
      .max_deliveries = number_at(reply, "/config/max_deliver", kUnlimited),
      .ack_wait = nanoseconds(number_at(reply, "/config/ack_wait")),
      .max_ack_pending = number_at(reply, "/config/max_ack_pending", kUnlimited),
      .max_waiting_pulls = number_at(reply, "/config/max_waiting", kUnlimited),
      .max_pull_messages = number_at(reply, "/config/max_batch", kUnlimited),
      .max_pull_bytes = number_at(reply, "/config/max_bytes", kUnlimited),
      .max_pull_time = nanoseconds(number_at(reply, "/config/max_expires", kUnlimited)),
      .ack_floor = number_at(reply, "/ack_floor/stream_seq"),
      .last_delivered = number_at(reply, "/delivered/stream_seq"),
      .deliveries = number_at(reply, "/delivered/consumer_seq"),
      .last_delivery_at = last_active ? std::optional(last_active.value()) : std::nullopt,
      .unacknowledged = number_at(reply, "/num_ack_pending"),
      .undelivered = number_at(reply, "/num_pending"),
      .waiting_pulls = number_at(reply, "/num_waiting")};
}

}  // namespace

Result<std::string> JetStreamApi::find_stream(const std::string& previous) {
  if (server_.options.is_core()) return std::string();
  if (!server_.options.stream.empty()) return server_.options.stream;
  const auto reply = call_api(client_, "STREAM.NAMES", {{"subject", server_.subject}}, deadline_);
  if (!reply && reply.error().kind != core::ErrorKind::unimplemented) return reply.error();
  const auto names = reply ? texts_at(reply.value(), "/streams") : std::vector<std::string>();
  if (names.size() > 1)
    return core::invalid_argument(server_.name +
                                  " matches several streams (choose one, for example ?stream=" + names.front() + ")");
  if (names.size() == 1) return names.front();
  if (previous.empty()) return std::string();
  return core::not_found(server_.name + ": the stream " + previous +
                         " no longer has the subject (create it again, or add ?stream=none for core NATS)");
}

Result<StreamInfo> JetStreamApi::stream_info(const std::string& stream) {
  const auto result = call_api(client_, "STREAM.INFO." + stream, {}, deadline_);
  if (!result)
    return result.error().kind == core::ErrorKind::not_found
               ? core::not_found(server_.name + ": there is no stream " + stream)
               : result.error();
  const auto& reply = result.value();
  const auto free = [&reply](std::string_view limit_pointer, std::string_view used_pointer) {
    const auto limit = text_at(reply, "/config/discard") == "new" ? number_at(reply, limit_pointer) : 0;
    return limit == 0 ? kUnlimited : limit - std::min(limit, number_at(reply, used_pointer));
  };
  const bool limits_subjects = value_at(reply, "/config/discard_new_per_subject") == true;
  FLEXI_TRY(const auto created, parse_unix_nanoseconds(text_at(reply, "/created")));
  return StreamInfo{
      .created_ns = created,
      .subjects = texts_at(reply, "/config/subjects"),
      .duplicate_window = nanoseconds(number_at(reply, "/config/duplicate_window")),
      .first_sequence = number_at(reply, "/state/first_seq"),
      .last_sequence = number_at(reply, "/state/last_seq"),
      .max_message_bytes = number_at(reply, "/config/max_msg_size", kUnlimited),
      .free_messages = std::min(free("/config/max_msgs", "/state/messages"),
                                limits_subjects ? free("/config/max_msgs_per_subject", "/state/messages") : kUnlimited),
      .free_bytes = free("/config/max_bytes", "/state/bytes"),
      .keeps_history =
          text_at(reply, "/config/retention") == "limits" && number_at(reply, "/config/max_msgs_per_subject") == 0,
      .ignores_consumers = text_at(reply, "/config/retention") == "limits",
      .needs_interest = text_at(reply, "/config/retention") == "interest"};
}

Result<ConsumerInfo> JetStreamApi::consumer_info(const std::string& stream, const std::string& name) {
  return consumer_of(call_api(client_, "CONSUMER.INFO." + stream + "." + name, {}, deadline_));
}

Result<ConsumerInfo> JetStreamApi::open_consumer(const std::string& stream, const std::string& name,
                                                 std::string_view deliver_policy) {
  const auto save = [&](json::object config) {
    config["ack_wait"] = kAckWait.count();
    return consumer_of(call_api(client_, "CONSUMER.DURABLE.CREATE." + stream + "." + name,
                                {{"stream_name", stream}, {"config", config}}, deadline_));
  };
  auto consumer = consumer_info(stream, name);
  // Earlier releases set this value for a moment at start-up, and left it behind if they were killed then.
  if (consumer && consumer.value().ack_wait == std::chrono::milliseconds(1))
    return save(parse_json(consumer.value().config).as_object());
  if (consumer || consumer.error().kind != core::ErrorKind::not_found) return consumer;

  json::object config{{"durable_name", name},
                      {"filter_subject", server_.subject},
                      {"deliver_policy", deliver_policy},
                      {"ack_policy", "explicit"}};
  config["max_ack_pending"] = kMaxAckPending;
  consumer = save(config);
  if (consumer || consumer.error().kind != core::ErrorKind::invalid_argument) return consumer;
  config.erase("max_ack_pending");  // the default respects the limits of the server, the account and the stream
  consumer = save(config);
  if (!consumer && consumer.error().code == kWorkQueueConflict)
    consumer.error().message +=
        " (a work queue allows one consumer per subject: name the existing one with ?group=, or delete it)";
  return consumer;
}

Result<ConsumerInfo> JetStreamApi::create_viewer(const std::string& stream, std::string_view deliver_policy) {
  const json::object config{{"filter_subject", server_.subject},
                            {"deliver_policy", deliver_policy},
                            {"ack_policy", "explicit"},
                            {"ack_wait", kAckWait.count()}};
  return consumer_of(call_api(client_, "CONSUMER.CREATE." + stream, {{"stream_name", stream}, {"config", config}},
                              deadline_));
}

Result<ConsumerInfo> JetStreamApi::create_scanner(const std::string& stream, const ScanStart& start) {
  json::object config{{"filter_subject", server_.subject}, {"ack_policy", "none"}, {"headers_only", true}};
  config["deliver_policy"] = start.sequence != 0 ? "by_start_sequence" : "by_start_time";
  if (start.sequence != 0) config["opt_start_seq"] = start.sequence;
  else config["opt_start_time"] = core::to_rfc3339(std::max(start.time, core::Timestamp{}));
  return consumer_of(call_api(client_, "CONSUMER.CREATE." + stream, {{"stream_name", stream}, {"config", config}},
                              deadline_));
}

void pull(Client& client, const ConsumerInfo& consumer, const Client::Inbox& inbox, const PullRequest& request) {
  json::object body{{"batch", request.messages}};
  if (request.bytes != kUnlimited) body["max_bytes"] = request.bytes;
  if (request.wait.count() > 0) body["expires"] = request.wait.count();
  else body["no_wait"] = true;
  append_publish(client.output(), "$JS.API.CONSUMER.MSG.NEXT." + consumer.stream + "." + consumer.name, inbox.subject,
                 {}, json::serialize(body));
}

Result<PublishAck> parse_publish_ack(const Frame& reply, const std::string& endpoint_name) {
  // The usual reply, {"stream":"ORDERS","seq":17}, needs no JSON parser. Refusals begin with "error".
  if (const auto text = reply.payload; text.starts_with(R"({"stream":)") && text.ends_with('}')) {
    const auto digits = text.rfind(':') + 1;
    const auto sequence = drivers::tcp::parse_decimal(text.substr(digits, text.size() - 1 - digits));
    if (sequence > 0U && text.substr(0, digits).ends_with(R"("seq":)")) return PublishAck{*sequence};
  }
  if (reply.status().starts_with("503"))
    return core::unavailable(endpoint_name + ": no stream accepts the subject at the moment");
  const auto ack = parse_json(reply.payload);
  if (value_at(ack, "/error").is_null() && !text_at(ack, "/stream").empty())
    return PublishAck{number_at(ack, "/seq"), value_at(ack, "/duplicate") == true};
  auto reason = text_at(ack, "/error/description");
  if (reason.empty()) reason = reply.status().empty() ? "the reply is not a JetStream acknowledgement" : reply.status();
  const auto message = endpoint_name + " does not store the message: " + reason;
  const auto code = number_at(ack, "/error/err_code");
  return code == kMessageTooLarge || code == kHeadersTooLarge
             ? core::invalid_argument(message)
             : core::unavailable(message);
}

/// False if that cannot be told: the login may not list streams, or the stream takes messages from other streams or
/// subjects.
static bool lacks_subject(Client& client, const Server& server, const std::string& stream, Clock::time_point deadline) {
  const auto info = call_api(client, "STREAM.INFO." + stream, {}, deadline);
  if (!info) return false;
  for (const auto* setting : {"/config/mirror", "/config/sources", "/config/subject_transform"})
    if (!value_at(info.value(), setting).is_null()) return false;
  const auto names = call_api(client, "STREAM.NAMES", {{"subject", server.subject}}, deadline);
  return names && std::ranges::count(texts_at(names.value(), "/streams"), stream) == 0;
}

Result<std::string> probe_subject(const Server& server, const StreamCheck& check) {
  const auto deadline = Clock::now() + core::Destination::kTimeout;
  Client client(server);
  FLEXI_TRY(client.connect(deadline));
  JetStreamApi api(client, deadline);
  FLEXI_TRY(const auto stream, api.find_stream({}));
  if (stream.empty()) return std::string("core NATS: disconnected subscribers miss messages");
  FLEXI_TRY(const auto info, api.stream_info(stream));
  if (lacks_subject(client, server, stream, deadline))
    return core::not_found(server.name + ": the stream " + stream +
                           " does not have this subject (see: nats stream info " + stream + ")");
  if (check) {
    FLEXI_TRY(check(api, stream, info));
  }
  return "stream " + stream;
}

}  // namespace flexi::connectors::nats
