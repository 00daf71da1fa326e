// SPDX-License-Identifier: Apache-2.0
#include "formats/logs/log_text.hpp"

#include <charconv>
#include <cmath>

#include "core/timestamp.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::logs {

namespace {

constexpr std::int64_t kEarliestSeconds = 31'536'000, kLatestSeconds = 7'258'118'400;

/// Smaller numbers are more likely to be durations or counters than times before 2001.
std::optional<core::Timestamp> parse_epoch_time(std::string_view text) {
  long double number = 0;
  if (double parsed = 0; std::from_chars(text.begin(), text.end(), parsed).ptr == text.end()) number = parsed;
  if (std::int64_t parsed = 0; std::from_chars(text.begin(), text.end(), parsed).ptr == text.end() && parsed != 0)
    number = parsed;
  for (const long double unit : {1e0L, 1e3L, 1e6L, 1e9L})
    if (number >= 1e9L * unit && number < kLatestSeconds * unit)
      return core::from_unix_micros(std::llround(number * 1e6L / unit));
  return std::nullopt;
}

}  // namespace

std::string_view as_log_text(std::string_view text, std::string& buffer) {
  if (!text.contains('\0') && runtime::is_utf8(text)) return text;
  buffer.clear();
  while (!text.empty()) {
    const auto lead = static_cast<unsigned char>(text.front());
    const auto character = text.substr(0, lead < 0xc0 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4);
    const bool is_valid = lead != 0 && (lead < 0x80 || runtime::is_utf8(character));
    is_valid ? buffer.append(character) : buffer.append("\\x").append(runtime::to_hex(text.substr(0, 1)));
    text.remove_prefix(is_valid ? character.size() : 1);
  }
  return buffer;
}

std::optional<core::Timestamp> parse_log_time(std::string_view text) {
  if (text.size() < 20 || text[4] != '-') return parse_epoch_time(text);
  if (text < "1971" || text >= "2200") return std::nullopt;
  auto time = core::parse_rfc3339(text);
  if (!time) time = core::parse_rfc3339(std::string(text).insert(text.size() - 2, ":"));  // a zone such as +0100
  return time && core::to_unix_micros(time.value()) >= kEarliestSeconds * 1'000'000
             ? std::optional(time.value())
             : std::nullopt;
}

}  // namespace flexi::formats::logs
