// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/rate_limit.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <sstream>
#include <string>
#include <string_view>

#include "core/timestamp.hpp"

namespace flexi::connectors::http {

namespace {

/// The server's own clock, because ours may differ.
double server_seconds(const drivers::http::Response& response) {
  std::istringstream date(std::string(response.header("date")));
  std::chrono::sys_seconds time;
  if (!(date >> std::chrono::parse("%a, %d %b %Y %T", time)))
    time = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return static_cast<double>(time.time_since_epoch().count());
}

/// @param reset seconds to wait, a Unix time in seconds or milliseconds, or an RFC 3339 time
std::optional<double> seconds_until(std::string_view reset, double now) {
  constexpr double kFirstUnixSeconds = 1e9, kFirstUnixMilliseconds = 1e12;
  if (const auto time = core::parse_rfc3339(reset))
    return std::chrono::duration<double>(time.value().time_since_epoch()).count() - now;
  double number = 0;
  const auto [end, failure] = std::from_chars(reset.data(), reset.data() + reset.size(), number);
  if (failure != std::errc() || end != reset.data() + reset.size() || !std::isfinite(number)) return std::nullopt;
  if (number >= kFirstUnixMilliseconds) number /= 1000;
  return number >= kFirstUnixSeconds ? number - now : number;
}

/// Of `RateLimit: "default";r=0;t=30`, or the earlier drafts' `limit=100, remaining=0, reset=30`.
std::string_view reset_in_combined_header(std::string_view header) {
  const auto at = header.find("t=", std::min(header.find("r=0"), header.find("remaining=0")));
  if (at == header.npos) return {};
  header.remove_prefix(at + 2);
  return header.substr(0, header.find_first_of(";, "));
}

std::string_view exhausted_limit_reset(const drivers::http::Response& response) {
  for (const std::string prefix : {"x-ratelimit-", "x-rate-limit-", "ratelimit-", "rate-limit-"}) {
    const auto remaining = response.header(prefix + "remaining");
    const bool is_exhausted =
        remaining.empty() ? response.status == 429 : remaining.find_first_not_of("0.") == remaining.npos;
    for (const auto* name : {"reset-after", "reset"})
      if (const auto reset = response.header(prefix + name); is_exhausted && !reset.empty()) return reset;
  }
  return reset_in_combined_header(response.header("ratelimit"));
}

}  // namespace

std::optional<std::chrono::milliseconds> requested_pause(const drivers::http::Response& response) {
  constexpr double kLongestSeconds = 86'400;
  if (const auto stated = response.retry_after()) return stated;
  const auto seconds = seconds_until(exhausted_limit_reset(response), server_seconds(response));
  if (!seconds) return std::nullopt;
  return std::chrono::ceil<std::chrono::milliseconds>(std::chrono::duration<double>(std::clamp(*seconds, 0.0,
                                                                                               kLongestSeconds)));
}

}  // namespace flexi::connectors::http
