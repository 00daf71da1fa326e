// SPDX-License-Identifier: Apache-2.0
#include "formats/logs/syslog_line.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <chrono>
#include <ctime>
#include <map>
#include <spanstream>
#include <vector>

#include "core/timestamp.hpp"
#include "formats/logs/log_text.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::logs {

namespace {

constexpr std::string_view kSeverities[] = {"emergency", "alert",  "critical", "error",
                                            "warning",   "notice", "info",     "debug"};
constexpr std::string_view kFacilities[] = {
    "kern",   "user",   "mail",     "daemon", "auth",   "syslog", "lpr",     "news",
    "uucp",   "cron",   "authpriv", "ftp",    "ntp",    "audit",  "console", "clock",
    "local0", "local1", "local2",   "local3", "local4", "local5", "local6",  "local7"};
constexpr std::size_t kBsdTimeBytes = 15;  ///< "Oct  1 22:14:15"

bool skip(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::string_view take_word(std::string_view& text) {
  const auto word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

int take_priority(std::string_view& text) {
  unsigned priority = 0;
  if (!text.starts_with('<')) return -1;
  const auto [end, error] = std::from_chars(text.begin() + 1, text.end(), priority);
  if (error != std::errc() || end == text.end() || *end != '>' || priority >= 8 * std::size(kFacilities)) return -1;
  text = {end + 1, text.end()};
  return static_cast<int>(priority);
}

std::optional<core::Timestamp> convert_bsd_time(std::string_view text, core::Timestamp now) {
  std::ispanstream in(text);
  std::chrono::month_day day{};
  std::chrono::seconds clock{};
  if (!(in >> std::chrono::parse("%b %e ", day) >> std::chrono::parse("%T", clock))) return std::nullopt;
  const std::chrono::hh_mm_ss time(clock);
  std::tm parts{}, today{};
  parts.tm_mday = static_cast<int>(static_cast<unsigned>(day.day()));
  parts.tm_hour = static_cast<int>(time.hours().count());
  parts.tm_min = static_cast<int>(time.minutes().count());
  parts.tm_sec = static_cast<int>(time.seconds().count());
  const auto seconds = std::chrono::system_clock::to_time_t(now);
  ::localtime_r(&seconds, &today);
  parts.tm_mon = static_cast<int>(static_cast<unsigned>(day.month())) - 1;
  parts.tm_isdst = -1;
  const int months_ahead = parts.tm_mon - today.tm_mon;
  parts.tm_year = today.tm_year + (months_ahead > 1 ? -1 : months_ahead == -11 ? 1 : 0);
  return std::chrono::system_clock::from_time_t(std::mktime(&parts));
}

/// mktime() is slow, and consecutive lines mostly have the same second.
std::optional<core::Timestamp> take_bsd_time(std::string_view& text, core::Timestamp now) {
  thread_local std::string last_text;
  thread_local std::optional<core::Timestamp> last_time;
  if (text.size() <= kBsdTimeBytes || text[kBsdTimeBytes] != ' ' || text[3] != ' ') return std::nullopt;
  if (const auto stamp = text.substr(0, kBsdTimeBytes); stamp != last_text) {
    last_text = stamp;
    last_time = convert_bsd_time(stamp, now);
  }
  if (last_time) text.remove_prefix(kBsdTimeBytes + 1);
  return last_time;
}

/// @param text after the opening quote
std::optional<std::string> take_parameter_value(std::string_view& text) {
  std::string value;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      text.remove_prefix(at + 1);
      return value;
    }
    const bool is_escape =
        text[at] == '\\' && at + 1 < text.size() && std::string_view("\"\\]").find(text[at + 1]) != text.npos;
    value += text[at += is_escape];
  }
  return std::nullopt;
}

/// A parameter that is repeated becomes an array.
bool take_element(std::string_view& text, runtime::JsonWriter& json) {
  const auto id = text.substr(0, text.find_first_of(" ]"));
  text.remove_prefix(id.size());
  std::map<std::string_view, std::vector<std::string>> parameters;
  while (skip(text, " ")) {
    const auto name = text.substr(0, text.find('='));
    text.remove_prefix(name.size());
    auto value = skip(text, "=\"") ? take_parameter_value(text) : std::nullopt;
    if (!value) return false;
    parameters[name].push_back(std::move(*value));
  }
  json.key(id).begin_object();
  for (const auto& [name, values] : parameters) {
    values.size() == 1 ? json.key(name) : json.key(name).begin_array();
    for (const auto& value : values) json.value(value);
    if (values.size() > 1) json.end_array();
  }
  json.end_object();
  return !id.empty() && skip(text, "]");
}

bool read_rfc5424(std::string_view text, SyslogLine& line) {
  if (const auto time = take_word(text); time != "-" && !(line.time = parse_log_time(time))) return false;
  for (auto* field : {&line.host, &line.app, &line.pid, &line.message_id})
    if (const auto word = take_word(text); word != "-") *field = word;
  if (!skip(text, "-")) {
    runtime::JsonWriter json;
    json.begin_object();
    do {
      if (!skip(text, "[") || !take_element(text, json)) return false;
    } while (text.starts_with('['));
    line.structured_data = json.end_object().take();
  }
  if (!text.empty() && !skip(text, " ")) return false;
  skip(text, "\xef\xbb\xbf");
  line.message = text;
  return true;
}

/// "su[12]: " or "su: "
bool take_tag(std::string_view& text, SyslogLine& line) {
  auto rest = text;
  auto tag = take_word(rest);
  // Cisco begins with a counter.
  if (tag.size() < 2 || tag.find_first_not_of("0123456789") >= tag.size() - 1 || !tag.ends_with(':')) return false;
  tag.remove_suffix(1);
  const auto bracket = tag.ends_with(']') ? tag.find('[') : tag.npos;
  line.app = tag.substr(0, bracket);
  if (bracket != tag.npos) line.pid = tag.substr(bracket + 1, tag.size() - bracket - 2);
  text = rest;
  return true;
}

bool is_level_word(std::string_view word) {
  constexpr std::string_view kLevels[] = {"trace",   "debug", "info",  "notice",  "warn",
                                          "warning", "error", "fatal", "critical"};
  const auto is_same = [](unsigned char a, char b) { return std::tolower(a) == b; };
  return word.starts_with('[') ||
         std::ranges::any_of(kLevels, [&](auto level) { return std::ranges::equal(word, level, is_same); });
}

/// @param time as written. Applications rarely write the time of RFC 3164, and syslog daemons write an offset instead
/// of Z
bool may_be_prose(const SyslogLine& line, std::string_view time) {
  constexpr std::string_view kTagsWithoutPid[] = {"kernel", "sudo", "su", "root", "rsyslogd", "systemd"};
  const auto host = line.host;
  if (!line.pid.empty() && line.pid.find_first_not_of("0123456789") == line.pid.npos) return false;
  const bool is_word = host != "localhost" && host.find_first_of("0123456789.-") == host.npos;
  if (is_word && host.size() > 1 && std::isupper(static_cast<unsigned char>(host[0])) &&
      std::islower(static_cast<unsigned char>(host[1])))
    return true;
  if (time[3] == ' ' || std::ranges::count(kTagsWithoutPid, line.app) > 0) return false;
  return is_word || host.find_first_of("/=") != host.npos || take_word(time).ends_with('Z');
}

/// Without a priority, only a line with a time, a host and a tag counts, or any application's log would.
bool read_rfc3164(std::string_view text, core::Timestamp now, SyslogLine& line) {
  const auto whole = text;
  auto rest = text;
  if (!(line.time = take_bsd_time(text, now)) && text.size() > 20 && text[4] == '-' &&
      (line.time = parse_log_time(take_word(rest))))
    text = rest;
  if (!take_tag(text, line) && line.time) {
    line.host = take_word(text);
    take_tag(text, line);
  }
  line.message = text;
  line.may_be_prose = line.priority < 0 && line.time && may_be_prose(line, whole);
  return line.priority >= 0 || (line.time && !line.host.empty() && !line.app.empty() && !is_level_word(line.host));
}

}  // namespace

std::optional<SyslogLine> SyslogLine::parse(std::string_view text, core::Timestamp now) {
  SyslogLine line{take_priority(text)};
  const bool is_valid =
      line.priority >= 0 && skip(text, "1 ") ? read_rfc5424(text, line) : read_rfc3164(text, now, line);
  return is_valid ? std::optional(std::move(line)) : std::nullopt;
}

void SyslogLine::append_json(std::string& out) const {
  const auto append_member = [&out](std::string_view name, std::string_view text) {
    if (!text.empty()) {
      runtime::append_json_string(out.append(name), text);
      out += ',';
    }
  };
  out += '{';
  if (time) out.append("\"time\":\"").append(core::to_rfc3339(*time)).append("\",");
  if (priority >= 0)
    out.append("\"severity\":\"")
        .append(kSeverities[priority % 8])
        .append("\",\"facility\":\"")
        .append(kFacilities[priority / 8])
        .append("\",");
  append_member("\"host\":", host);
  append_member("\"app\":", app);
  append_member("\"pid\":", pid);
  append_member("\"msgid\":", message_id);
  if (!structured_data.empty()) out.append("\"structured_data\":").append(structured_data).push_back(',');
  runtime::append_json_string(out.append("\"message\":"), message);
  out += '}';
}

}  // namespace flexi::formats::logs
