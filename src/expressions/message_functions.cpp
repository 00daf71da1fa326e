// SPDX-License-Identifier: Apache-2.0
#include "core/timestamp.hpp"
#include "expressions/functions.hpp"
#include "runtime/net/origin_names.hpp"

namespace flexi::expressions {

namespace {

Value text_or_null(std::optional<std::string_view> text) { return text ? Value::string(*text) : Value(); }
Value time_or_null(const Call& call, core::Timestamp time) {
  return time == core::Timestamp{} ? Value() : call.string(core::to_rfc3339(time));
}

core::Result<void> check_origin_name(std::string_view name) {
  const auto key = runtime::net::normalized_origin_name(name);
  const bool is_of_hook = (key.starts_with("query.") || key.starts_with("header.")) && !key.ends_with('.');
  if (is_of_hook || key == "file" || key == "line" || key == "host" || key == "sender" || key == "topic")
    return core::ok();
  return core::invalid_argument(
      "origin() takes 'file', 'line', 'host', 'sender', 'topic', 'query.NAME' or 'header.NAME'");
}

core::Result<Value> read_origin(const Call& call) {
  const auto& entry = call.document.entry();
  const auto key = runtime::net::normalized_origin_name(call.text(0));
  if (key == "line" && entry.location.line > 0)
    return Value::integer(static_cast<std::int64_t>(entry.location.line), call.arena());
  auto value = text_or_null(entry.origin.find(key));
  if (!value.is_null()) value.cell = Value::Cell::plain;
  return value;
}

constexpr Function kMessage[] = {
    {.signature = "origin(name)",
     .run = read_origin,
     .checks = {check_origin_name},
     .needs_constants = true,
     .summary =
         "Where it came from, or null: `file`, `line`, `topic` (also a subject, stream or routing key), `sender` (an "
         "IP address), `host` (the machine that received it), and a hook's `query.NAME` and `header.NAME`",
     .example = "origin('topic')",
     .result = R"("house/kitchen")"},
    {.signature = "header(name)",
     .run = [](const Call& call) -> core::Result<Value> {
       return text_or_null(find_header(call.document.record().headers, call.text(0)));
     },
     .summary = "One of the message's own headers, in any case; or null",
     .example = "header('Trace')",
     .result = R"("17")"},
    {.signature = "accepted_at()",
     .run = [](const Call& call) -> core::Result<Value> {
       return time_or_null(call, call.document.entry().accepted_at);
     },
     .summary = "When it was read or accepted; the same in every attempt",
     .example = "date(accepted_at())",
     .result = R"("2026-12-24")"},
    {.signature = "event_time()",
     .run = [](const Call& call) -> core::Result<Value> {
       return time_or_null(call, call.document.record().event_time);
     },
     .summary = "The time that its source gave it, such as Kafka's timestamp; or null",
     .example = "event_time()",
     .result = "null"},
};

}  // namespace

constinit const FunctionGroup kMessageFunctions{"The message", kMessage};

}  // namespace flexi::expressions
