// SPDX-License-Identifier: Apache-2.0
#include "formats/logs/log_line.hpp"

#include <algorithm>
#include <set>

#include "formats/logs/log_text.hpp"
#include "formats/logs/syslog_line.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::logs {

using runtime::JsonMember;
using Kind = JsonMember::Kind;

namespace {

using Names = std::initializer_list<std::string_view>;
constexpr std::size_t kMaxLabelBytes = 1024;

/// Offers the members with these names, in the names' order, and removes the first that is accepted.
bool extract(std::vector<JsonMember>& members, Names names, auto accept) {
  for (const auto name : names) {
    if (const auto found = std::ranges::find(members, name, &JsonMember::name);
        found != members.end() && accept(*found)) {
      members.erase(found);
      return true;
    }
  }
  return false;
}

/// Offers a member of a nested object, which stays among the fields.
bool read_nested(std::span<const JsonMember> members, runtime::JsonMembers& parser, std::string_view object,
                 std::string_view name, auto accept) {
  const auto outer = std::ranges::find(members, object, &JsonMember::name);
  if (outer == members.end() || outer->kind != Kind::object || !parser.parse(outer->text)) return false;
  const auto found = std::ranges::find(parser.members(), name, &JsonMember::name);
  return found != parser.members().end() && accept(*found);
}

/// Numbers are those of Pino and Bunyan.
std::string severity_of(const JsonMember& member) {
  constexpr std::string_view kByTens[] = {"trace", "debug", "info", "warn", "error", "fatal"};
  if (member.kind == Kind::string)
    return member.text.size() <= kMaxLabelBytes ? runtime::in_lower_case(member.text) : "";
  const bool is_tens = member.kind == Kind::scalar && member.text.size() == 2 && member.text[0] >= '1' &&
                       member.text[0] <= '6' && member.text[1] == '0';
  return is_tens ? std::string(kByTens[member.text[0] - '1']) : "";
}

void write_member(runtime::JsonWriter& json, const JsonMember& member) {
  member.kind == Kind::string ? json.field(member.name, member.text) : json.key(member.name).raw(member.text);
}

/// As the formats docker and cri write it.
bool is_container_record(std::span<const JsonMember> members) {
  return members.size() >= 3 && members[0].name == "time" && members[1].name == "stream" &&
         (members[1].text == "stdout" || members[1].text == "stderr") && members[2].name == "message" &&
         members[2].kind == Kind::string;
}

}  // namespace

LogLine LogLineParser::parse(std::string_view bytes, core::Timestamp now) {
  const auto text = as_log_text(bytes, escaped_);
  if (runtime::trimmed(text).starts_with('{') && parser_.parse(text))
    return !is_message_parser_ && is_container_record(parser_.members())
               ? container_line_of(text, now)
               : line_of(text, parser_.members());
  if (const auto syslog = SyslogLine::parse(text, now)) {
    if (syslog->may_be_prose) return {.entry = {.name = "", .data = std::string(text)}, .time = syslog->time};
    syslog->append_json(json_.erase());
    if (parser_.parse(json_)) return line_of(text, parser_.members());
  }
  return logfmt_.parse(text, Logfmt::Mode::detect) ? line_of(text, logfmt_.pairs()) : LogLine{{"", std::string(text)}};
}

/// What the message says wins. The record's own value is then kept with the prefix "container_".
LogLine LogLineParser::container_line_of(std::string_view text, core::Timestamp now) {
  if (!message_parser_) message_parser_ = std::make_unique<LogLineParser>();
  message_parser_->is_message_parser_ = true;
  const auto outer = line_of(text, parser_.members());
  auto line = message_parser_->parse(outer.entry.data, now);
  runtime::JsonWriter json;
  json.begin_object();
  std::set<std::string_view> names;
  if (!line.entry.fields.empty() && nested_parser_.parse(line.entry.fields))
    for (const auto& member : nested_parser_.members()) {
      write_member(json, member);
      names.insert(member.name);
    }
  const auto inherit = [&json](std::string& own, const std::string& other, std::string_view field) {
    if (own.empty()) own = other;
    else if (!other.empty()) json.field(field, other);
  };
  inherit(line.entry.name, outer.entry.name, "container_service");
  inherit(line.entry.severity, outer.entry.severity, "container_severity");
  if (line.trace == core::TraceId{}) line.trace = outer.trace;
  if (!line.time) line.time = outer.time;
  else if (outer.time) json.field("container_time", parser_.members().front().text);
  if (parser_.parse(outer.entry.fields))
    for (auto member : parser_.members()) {
      const bool names_container =
          member.name == "container" && member.kind == Kind::string && member.text.size() <= kMaxLabelBytes;
      if (names_container && line.entry.name.empty()) line.entry.name = as_log_text(member.text, json_);
      if (names.contains(member.name)) member.name = json_.assign("container_").append(member.name);
      write_member(json, member);
    }
  line.entry.fields = json.end_object().take();
  return line;
}

LogLine LogLineParser::line_of(std::string_view text, std::vector<JsonMember> members) {
  LogLine line{{"", std::string(text)}};
  auto& entry = line.entry;
  std::string buffer;
  const auto take_data = [&](const JsonMember& member) {
    if (member.kind != Kind::string) return false;
    entry.data = as_log_text(member.text, buffer);
    return true;
  };
  const auto take_name = [&](const JsonMember& member) {
    if (member.kind == Kind::string && as_log_text(member.text, buffer).size() <= kMaxLabelBytes)
      entry.name = as_log_text(member.text, buffer);
    return !entry.name.empty();
  };
  const auto take_severity = [&](const JsonMember& member) {
    return !member.text.contains('\0') && !(entry.severity = severity_of(member)).empty();
  };
  const auto take_trace = [&](const JsonMember& member) {
    return (line.trace = core::trace_id_from(runtime::in_lower_case(member.text)).value_or(core::TraceId{})) !=
           core::TraceId{};
  };
  const bool has_message =
      extract(members, {"message", "msg", "log", "body", "event", "@m", "Message"}, take_data) ||
      (std::ranges::count(members, "name", &JsonMember::name) > 0 && extract(members, {"data"}, take_data)) ||
      read_nested(members, nested_parser_, "fields", "message", take_data);
  if (!extract(members, {"service", "service.name", "app", "logger", "logger_name"}, take_name))
    read_nested(members, nested_parser_, "service", "name", take_name);
  // Otherwise it is more likely a customer's.
  if (entry.name.empty() && has_message) extract(members, {"name"}, take_name);
  if (!extract(members, {"severity", "level", "lvl", "levelname", "log.level", "loglevel", "@l", "LogLevel"},
               take_severity))
    read_nested(members, nested_parser_, "log", "level", take_severity);
  extract(members, {"time", "timestamp", "ts", "@timestamp", "@t", "t", "created_at"}, [&](auto& member) {
    line.time = parse_log_time(member.text);
    line.has_unread_time |= !line.time && member.kind == Kind::string && member.text.contains(':');
    return line.time.has_value();
  });
  if (!extract(members, {"trace_id", "traceId", "traceID", "trace.id", "TraceId", "@tr"}, take_trace))
    read_nested(members, nested_parser_, "trace", "id", take_trace);
  entry.fields = fields_of(members);
  return line;
}

/// The members of "attributes" and "fields" move up, unless one of their names is taken.
std::string LogLineParser::fields_of(std::span<const JsonMember> members) {
  constexpr std::size_t kMaxComparedMembers = 256;
  if (members.empty()) return {};
  runtime::JsonWriter json;
  json.begin_object();
  bool has_lifted = members.size() > kMaxComparedMembers;
  for (const auto& member : members) {
    const auto is_taken = [members](const JsonMember& nested) {
      return std::ranges::count(members, nested.name, &JsonMember::name) > 0;
    };
    const bool lifts =
        !has_lifted && member.kind == Kind::object && (member.name == "attributes" || member.name == "fields") &&
        nested_parser_.parse(member.text) && std::ranges::none_of(nested_parser_.members(), is_taken);
    has_lifted |= lifts;
    for (const auto& each : lifts ? std::span(nested_parser_.members()) : std::span(&member, 1))
      write_member(json, each);
  }
  return json.end_object().take();
}

}  // namespace flexi::formats::logs
