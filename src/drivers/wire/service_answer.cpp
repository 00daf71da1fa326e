// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/service_answer.hpp"

#include <algorithm>

#include "drivers/wire/json_codec.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::drivers::wire {

namespace {

constexpr std::string_view kJsonSpace = " \t\r\n";

/// The comma or brace that ends the member at `at`.
std::size_t end_of_member(std::string_view json, std::size_t at) {
  while (json[at] != ',' && json[at] != '}') at += runtime::json_value_at(json, at).size();
  return at;
}

bool is_json_object(std::string_view json) {
  const auto first = json.find_first_not_of(kJsonSpace);
  return first != json.npos && json[first] == '{' && runtime::is_json(json);
}

bool is_string_or_absent(std::string_view object, std::string_view name) {
  const auto value = runtime::text_of_field(object, name);
  return value.empty() || value.starts_with('"');
}

/// @param out ends with an object that has members
/// @param members a result of other_members()
void merge_members(std::string& out, std::string_view members) {
  if (members.empty()) return;
  out.back() = ',';
  out.append(members.substr(1));
}

}  // namespace

std::string other_members(std::string_view json, std::initializer_list<std::string_view> known) {
  if (!is_json_object(json)) return {};
  std::string others;
  for (auto at = json.find('"'); at != json.npos;) {
    const auto name = json.substr(at + 1, runtime::closing_quote(json, at + 1) - at - 1);
    const auto end = end_of_member(json, at);
    if (std::ranges::find(known, name) == known.end())
      others.append(others.empty() ? "{" : ",").append(json.substr(at, end - at));
    at = json.find('"', end);
  }
  return others.empty() ? others : others + "}";
}

std::string extra_of(std::string_view envelope) {
  auto extra = other_members(envelope, {"error", "message", "data"});
  return !extra.empty() && is_string_or_absent(extra, "next") ? other_members(extra, {"next"}) : extra;
}

std::string answer_of(std::string_view body, std::string_view message) {
  const auto first = body.find_first_not_of(kJsonSpace);
  if (first == body.npos) return {};
  body = body.substr(first, body.find_last_not_of(kJsonSpace) + 1 - first);
  if (!runtime::is_json(body)) return runtime::JsonWriter().value(body).take();
  const auto envelope = read_envelope(body);
  const bool repeats =
      envelope && (envelope.value().message == message || runtime::text_of_field(body, "message").empty());
  return repeats && other_members(body, {"error", "message"}).empty() ? std::string() : std::string(body);
}

std::string limited_answer(std::string_view answer, std::size_t max_bytes) {
  if (answer.size() <= max_bytes) return std::string(answer);
  const auto start = answer.substr(0, max_bytes / 4);  // escaping JSON text at most doubles it
  return runtime::JsonWriter()
      .begin_object()
      .field("truncated", true)
      .field("bytes", answer.size())
      .field("start", start)
      .end_object()
      .take();
}

bool is_envelope(std::string_view answer) {
  if (answer.empty()) return false;
  const auto envelope = read_envelope(answer);
  return envelope && envelope.value().has_error && is_string_or_absent(answer, "message");
}

void append_reply(std::string& out, const core::Reply& reply) {
  append_envelope(out, false, reply.message, reply.data, reply.next);
  merge_members(out, reply.extra);
}

void append_error(std::string& out, const core::Error& error) {
  if (!is_envelope(error.answer)) return append_envelope(out, true, error.message, error.answer, {});
  append_envelope(out, true, error.message, {}, {});
  merge_members(out, other_members(error.answer, {"error", "message"}));
}

}  // namespace flexi::drivers::wire
