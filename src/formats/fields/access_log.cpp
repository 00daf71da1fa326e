// SPDX-License-Identifier: Apache-2.0
// The common and combined log formats of Apache and nginx: CLIENT IDENT USER [TIME] "REQUEST" STATUS BYTES "REFERER"
// "USER AGENT"

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/timestamp.hpp"
#include "formats/fields/factories.hpp"
#include "formats/logs/log_text.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::fields {

namespace {

constexpr std::size_t kAccessTimeBytes = 26;

/// "10/Oct/2000:13:55:36 -0700" as RFC 3339, with its offset.
std::optional<std::string> access_time(std::string_view text) {
  constexpr std::string_view kMonths = "/Jan/Feb/Mar/Apr/May/Jun/Jul/Aug/Sep/Oct/Nov/Dec/";
  const auto month = kMonths.find(text.substr(2, 5));
  if (month % 4 != 0 || text[11] != ':' || text[20] != ' ') return std::nullopt;
  std::string time(text.substr(7, 4));
  time.append(month / 4 < 9 ? "-0" : "-").append(std::to_string(month / 4 + 1)).append("-").append(text.substr(0, 2));
  time.append("T").append(text.substr(12, 8)).append(text.substr(21, 3)).append(":").append(text.substr(24));
  return core::parse_rfc3339(time) ? std::optional(time) : std::nullopt;
}

std::string_view take_token(std::string_view& text) {
  const auto token = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(token.size() + 1, text.size()));
  return token;
}

/// @return none, and takes nothing, unless the text starts with a quoted field
std::optional<std::string_view> take_quoted(std::string_view& text) {
  for (std::size_t at = 1; text.starts_with('"') && at < text.size(); at += text[at] == '\\' ? 2 : 1) {
    if (text[at] != '"' || (at + 1 < text.size() && text[at + 1] != ' ')) continue;
    const auto field = text.substr(1, at - 1);
    text.remove_prefix(std::min(at + 2, text.size()));
    return field;
  }
  return std::nullopt;
}

/// nginx writes \xHH. Apache also writes \", \\ and the escapes of C.
void unescape_access_field(std::string_view text, std::string& out) {
  constexpr std::string_view kLetters = "\"\\bnrtv", kMeanings = "\"\\\b\n\r\t\v";
  for (out.clear(); !text.empty();) {
    unsigned byte = 0;
    const bool is_hex = text.size() >= 4 && text.starts_with("\\x") &&
                        std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4;
    const auto letter = text.size() >= 2 && text[0] == '\\' ? kLetters.find(text[1]) : text.npos;
    out += is_hex ? static_cast<char>(byte) : letter != text.npos ? kMeanings[letter] : text[0];
    text.remove_prefix(is_hex ? 4 : letter != text.npos ? 2 : 1);
  }
}

class AccessLogFields final : public FieldParser {
 public:
  core::Result<void> parse(std::string_view text, core::Timestamp, std::string& json) override {
    text = without_line_ends(text);
    if (text.contains('\n')) return core::invalid_argument("has several lines: split it into lines first");
    const auto client = take_token(text), ident = take_token(text);
    const auto time_end = text.find("] \"");
    if (time_end == text.npos || time_end < kAccessTimeBytes + 2 ||
        text.substr(time_end - kAccessTimeBytes - 2, 2) != " [")
      return core::invalid_argument(
          R"(is not an access log line, such as 192.0.2.1 - - [10/Oct/2026:13:55:36 +0000] "GET / HTTP/1.1" 200 512)");
    const auto user = text.substr(0, time_end - kAccessTimeBytes - 2);
    if (ident != "-" && user.starts_with("- "))
      return core::invalid_argument("has a field before the client's address, such as a virtual host: use parse regex");
    const auto time = access_time(text.substr(time_end - kAccessTimeBytes, kAccessTimeBytes));
    if (!time) return core::invalid_argument("has an invalid time");
    text.remove_prefix(time_end + 2);
    const auto request = take_quoted(text);
    if (!request) return core::invalid_argument("has a request without a closing quote");

    runtime::JsonWriter out;
    out.begin_object();
    write_text(out, "client", client);
    write_text(out, "ident", ident);
    write_text(out, "user", user == "\"\"" ? "" : user);
    out.field("time", *time);
    write_request(out, *request);
    for (const auto* name : {"status", "bytes"}) {
      FLEXI_TRY(write_number(out, name, take_token(text)));
    }
    auto rest = text;
    const auto referer = take_quoted(rest), agent = take_quoted(rest);
    if (agent) text = rest;
    write_text(out, "referer", agent ? *referer : "-");
    write_text(out, "user_agent", agent.value_or("-"));
    if (text = runtime::trimmed(text); !text.empty()) out.field("extra", logs::as_log_text(text, escaped_));
    json = out.end_object().take();
    return core::ok();
  }

 private:
  void write_text(runtime::JsonWriter& out, std::string_view name, std::string_view text) {
    unescape_access_field(text, unescaped_);
    if (text == "-") out.key(name).raw("null");
    else out.field(name, logs::as_log_text(unescaped_, escaped_));
  }

  static core::Result<void> write_number(runtime::JsonWriter& out, const char* name, std::string_view text) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (text == "-") out.key(name).raw("null");
    else if (error == std::errc() && end == text.end()) out.field(name, number);
    else return core::invalid_argument(std::string("has no number in the field \"") + name + "\"");
    return core::ok();
  }

  /// A malformed request line is kept whole as the path, so that it needs no column of its own.
  void write_request(runtime::JsonWriter& out, std::string_view request) {
    auto rest = request;
    const auto method = take_token(rest);
    const auto space = rest.rfind(' ');
    const bool is_valid =
        space != rest.npos && rest.substr(space).starts_with(" HTTP/") && !method.empty() &&
        std::ranges::all_of(method, [](char c) { return (c >= 'A' && c <= 'Z') || c == '-' || c == '_'; });
    write_text(out, "method", is_valid ? method : "-");
    write_text(out, "path", is_valid ? rest.substr(0, space) : request);
    write_text(out, "protocol", is_valid ? rest.substr(space + 1) : "-");
  }

  std::string unescaped_, escaped_;
};

}  // namespace

MadeParser make_access_log(std::string_view argument) { return make_without_argument<AccessLogFields>(argument); }

}  // namespace flexi::formats::fields
