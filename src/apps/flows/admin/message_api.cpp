// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/message_api.hpp"

#include <algorithm>
#include <sstream>

#include "core/hops.hpp"
#include "core/source_hop.hpp"
#include "core/timestamp.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/moment.hpp"

namespace flexi::apps {

using core::Reply;
using core::Result;
using pipeline::MessageState;
using runtime::JsonObject;
using runtime::JsonWriter;

namespace {

/// In the order of MessageState.
constexpr std::string_view kMessageStates[] = {"waiting", "delayed",   "delivered", "filtered",
                                               "dead",    "discarded", "expired",   "requeued"};

std::string_view name_of_state(MessageState state) { return kMessageStates[static_cast<std::size_t>(state)]; }

Result<void> read_time(JsonObject& params, std::string_view name, core::Timestamp& time) {
  FLEXI_TRY(const auto text, params.string(name));
  if (text.value_or("").empty()) return core::ok();
  const auto moment = runtime::parse_moment(*text, std::chrono::system_clock::now());
  if (!moment) return core::invalid_argument(std::string(name) + ": " + moment.error().message);
  time = moment.value().time;
  return core::ok();
}

/// @param text one condition per line, because a value may contain commas
Result<std::vector<runtime::FieldCondition>> read_field_conditions(const std::string& text) {
  std::vector<runtime::FieldCondition> conditions;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    FLEXI_TRY(auto condition, runtime::FieldCondition::parse(line));
    if (condition.name.contains('['))
      return core::invalid_argument("field cannot reach into an array: search for its value as a word instead");
    conditions.push_back(std::move(condition));
  }
  return conditions;
}

Result<pipeline::MessageQuery> read_query(JsonObject& params) {
  pipeline::MessageQuery query;
  std::string state, fields;
  for (const auto& [name, target] :
       {std::pair("action", &query.action),
        {"destination", &query.destination},
        {"q", &query.text},
        {"key", &query.key},
        {"id", &query.id},
        {"field", &fields},
        {"state", &state}}) {
    FLEXI_TRY(const auto text, params.string(name));
    *target = text.value_or("");
  }
  FLEXI_TRY(read_time(params, "since", query.since));
  FLEXI_TRY(read_time(params, "until", query.until));
  if (query.since > query.until) return core::invalid_argument("since must not be after until");
  FLEXI_TRY(query.fields, read_field_conditions(fields));
  if (state.empty()) return query;
  const auto* named = std::ranges::find(kMessageStates, state);
  if (named == std::end(kMessageStates))
    return core::invalid_argument(
        "state must be waiting, delayed, delivered, filtered, dead, discarded, expired or requeued");
  query.state = static_cast<MessageState>(named - std::begin(kMessageStates));
  return query;
}

/// Bytes that are not UTF-8 are shown with replacement characters, and exactly as NAME_base64.
void write_bytes(JsonWriter& json, const std::string& name, std::string_view bytes) {
  json.field(name, bytes);
  if (!runtime::is_utf8(bytes)) json.field(name + "_base64", runtime::base64_encode(bytes));
}

std::string origin_of(const pipeline::Message& message) {
  if (const auto source = core::source_in(message.hops); !source.empty()) return std::string(source);
  const auto hops = core::read_hops(message.hops);
  return !hops.empty() && hops.front().at == "hook" ? "hook" : "caller";
}

void write_message_fields(JsonWriter& json, const pipeline::Message& message) {
  json.field("at", core::to_rfc3339(message.at)).field("bytes", message.bytes).field("origin", origin_of(message));
  write_bytes(json, "payload", message.content.bytes);
  if (!message.content.key.empty()) write_bytes(json, "key", message.content.key);
  if (message.content.bytes.size() < message.bytes) json.field("truncated", true);
  if (!message.input_id.empty()) json.field("input", message.input_id);
  if (message.is_copy) json.field("replayed", true);
}

MessageState state_of_receipt(const core::Receipt& receipt) {
  using State = core::Receipt::State;
  switch (receipt.state) {
    case State::stored: return MessageState::delivered;
    case State::filtered: return MessageState::filtered;
    case State::dead_lettered: return MessageState::dead;
    case State::discarded: return MessageState::discarded;
    case State::expired: return MessageState::expired;
    default:
      return receipt.attempts == 0 && receipt.at != core::Timestamp{} ? MessageState::delayed : MessageState::waiting;
  }
}

void write_timeline(JsonWriter& json, const pipeline::MessageDetails::Destination& destination) {
  const auto& receipt = destination.receipt;
  const auto state = state_of_receipt(receipt);
  json.begin_object()
      .field("label", receipt.action)
      .field("state", name_of_state(state))
      .field("attempts", receipt.attempts);
  if (!receipt.reason.empty()) json.field("reason", receipt.reason);
  if (destination.payload) write_bytes(json, "payload", *destination.payload);
  const auto begin_event = [&json](std::string_view event, core::Timestamp at) {
    json.begin_object().field("event", event).field("at", core::to_rfc3339(at));
  };
  if (!receipt.outputs.empty()) {
    json.key("outputs").begin_array();
    for (const auto& id : receipt.outputs) json.value(id);
    json.end_array();
  }
  json.key("timeline").begin_array();
  begin_event("accepted", receipt.accepted_at);
  json.end_object();
  for (const auto& attempt : destination.attempts) {
    begin_event("failed", attempt.at);
    json.field("attempt", attempt.number).field("error", attempt.reason);
    if (attempt.duration.count() > 0) json.field("duration_ms", static_cast<double>(attempt.duration.count()) / 1000);
    if (attempt.status != 0) json.field("status", attempt.status).field("response", attempt.body);
    json.end_object();
  }
  const bool is_unfinished = state == MessageState::waiting || state == MessageState::delayed;
  if (receipt.at != core::Timestamp{}) {
    begin_event(is_unfinished ? "due" : name_of_state(state), receipt.at);
    json.end_object();
  }
  json.end_array().end_object();
}

void write_details(JsonWriter& json, const pipeline::Message& message) {
  write_message_fields(json, message);
  json.field("type", drivers::wire::type_of(message.content)).key("headers").begin_array();
  for (const auto& [name, value] : message.content.headers) {
    write_bytes(json.begin_object().field("name", name), "value", value);
    json.end_object();
  }
  json.end_array();
  if (!message.file.empty()) json.field("file", message.file);
  if (message.line != 0) json.field("line", message.line);
}

}  // namespace

Result<Reply> search_messages(pipeline::Pipeline& pipeline, JsonObject& params) {
  constexpr std::int64_t kLargestPage = 500;
  FLEXI_TRY(const auto query, read_query(params));
  FLEXI_TRY(const auto limit, params.integer("limit"));
  FLEXI_TRY(const auto cursor, params.string("cursor"));
  FLEXI_TRY(const auto after, params.string("after"));
  FLEXI_TRY(params.nothing_unknown());
  const pipeline::SearchRange range{static_cast<std::size_t>(limit.value_or(50)), cursor.value_or(""),
                                    after.value_or("")};
  if (range.limit < 1 || range.limit > kLargestPage)
    return core::invalid_argument("limit must be 1 to " + std::to_string(kLargestPage));
  if (!range.cursor.empty() && !range.after.empty())
    return core::invalid_argument("give either cursor, for older messages, or after, for newer ones");
  FLEXI_TRY(const auto page, pipeline.search(query, range));
  JsonWriter json;
  json.begin_object().key("messages").begin_array();
  for (const auto& [message, destinations] : page.rows) {
    write_message_fields(json.begin_object().field("id", message.id).field("action", message.action), message);
    json.key("destinations").begin_array();
    for (const auto& [label, state] : destinations)
      json.begin_object().field("label", label).field("state", name_of_state(state)).end_object();
    json.end_array().end_object();
  }
  return Reply{.message = "ok",
               .data = json.end_array().field("tail", page.tail).end_object().take(),
               .next = page.next};
}

Result<Reply> show_message(pipeline::Pipeline& pipeline, JsonObject& params) {
  FLEXI_TRY(const auto text, params.required_string("id"));
  FLEXI_TRY(const auto action, params.string("action"));
  FLEXI_TRY(params.nothing_unknown());
  FLEXI_TRY(const auto id, core::MessageId::parse(text));
  FLEXI_TRY(auto found, pipeline.find_messages(id));
  std::erase_if(found, [&action](auto& details) { return !action.value_or("").empty() && details.action != *action; });
  if (found.empty()) return core::not_found("no flow has a message with this id, or retention has deleted it");
  if (found.size() > 1)
    return core::conflict("several actions have a message with this id: name one, such as " + found[0].action + " or " +
                          found[1].action);
  const auto& details = found.front();
  JsonWriter json;
  json.begin_object().field("id", text).field("action", details.action);
  if (details.message) write_details(json, *details.message);
  json.key("destinations").begin_array();
  for (const auto& destination : details.destinations) write_timeline(json, destination);
  return Reply{.message = details.message ? "ok" : "retention has deleted the payload",
               .data = json.end_array().end_object().take()};
}

Result<Reply> replay_messages(pipeline::Pipeline& pipeline, JsonObject& params) {
  FLEXI_TRY(auto query, read_query(params));
  FLEXI_TRY(const auto to, params.required_string("to"));
  FLEXI_TRY(const auto new_ids, params.boolean("new_ids"));
  FLEXI_TRY(const auto confirm, params.boolean("confirm"));
  FLEXI_TRY(const auto cursor, params.string("cursor"));
  FLEXI_TRY(params.nothing_unknown());
  const pipeline::ReplayOrder order{to, new_ids.value_or(false), !confirm.value_or(false), cursor.value_or("")};
  FLEXI_TRY(const auto progress, pipeline.replay_messages(std::move(query), order));
  JsonWriter json;
  json.begin_object()
      .field("messages", progress.messages)
      .field("ids", order.new_ids ? "new" : "kept")
      .field("replayed", !order.count_only);
  json.field("start", progress.start).field("full", progress.is_full).end_object();
  return Reply{.message = order.count_only ? "counted; nothing is replayed without confirm" : "replayed",
               .data = json.take(),
               .next = progress.cursor};
}

}  // namespace flexi::apps
