// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <boost/json.hpp>
#include <cstdio>
#include <iomanip>
#include <iostream>
#include <optional>

#include "apps/client/client_commands.hpp"
#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

std::string body_of(const BenchOptions& options) {
  json::object body{{"ack", options.ack}, {"rate", options.rate}, {"seconds", options.seconds}, {"in_flight", options.in_flight}};
  if (!options.ways.empty()) body["ways"] = json::array(options.ways.begin(), options.ways.end());
  body["payload"] = json::object{{"name", "bench"}, {"data", std::string(options.bytes, 'x')}};
  return json::serialize(body);
}

const json::array& ways_of(const json::object& event) {
  static const json::array kNone;
  auto* ways = event.if_contains("ways");
  return ways && ways->is_array() ? ways->as_array() : kNone;
}

/// A figure for people, at most one digit behind the point; "-": there is none.
std::string figure(const json::object& way, const char* field) {
  auto* value = way.if_contains(field);
  if (!value || !value->is_double()) {
    auto whole = text(way, field);
    return whole.empty() ? "-" : whole;
  }
  char digits[32];
  std::snprintf(digits, sizeof digits, "%.1f", value->as_double());
  return digits;
}

void show_progress(const json::object& event) {
  std::cerr << "\r\033[K" << text(event, "elapsed_ms") << " ms";
  for (auto& entry : ways_of(event)) {
    auto& way = entry.as_object();
    std::cerr << "  " << text(way, "via") << " " << figure(way, "per_second") << "/s";
  }
  std::cerr << std::flush;
}

void show_end(const json::object& event) {
  constexpr std::pair<const char*, const char*> kColumns[] = {{"via", "way"},         {"sent", "sent"},     {"answered", "answered"}, {"errors", "errors"},
                                                              {"missed", "missed"},   {"per_second", "per second"}, {"p50_ms", "p50 ms"},     {"p95_ms", "p95 ms"},
                                                              {"p99_ms", "p99 ms"},   {"copies_stored", "stored"}};
  for (auto& [field, title] : kColumns) std::cout << std::setw(field == kColumns[0].first ? 6 : 11) << title;
  std::cout << "\n";
  for (auto& entry : ways_of(event)) {
    for (auto& [field, title] : kColumns) std::cout << std::setw(field == kColumns[0].first ? 6 : 11) << figure(entry.as_object(), field);
    std::cout << "\n";
  }
  for (auto& entry : ways_of(event))
    if (const auto why = text(entry.as_object(), "last_error"); !why.empty()) std::cout << text(entry.as_object(), "via") << ": " << printable(why) << "\n";
}

/// Whether every request was sent and answered, and is stored as far as anybody can tell.
bool all_is_well(const json::object& event) {
  for (auto& entry : ways_of(event))
    for (auto* field : {"errors", "missed", "unfinished"})
      if (const auto count = text(entry.as_object(), field); !count.empty() && count != "0") return false;
  return true;
}

}  // namespace

int bench(const Target& target, const BenchOptions& options) {
  HttpCall request{.method = "POST", .url = target.url + "/lab/runs", .body = body_of(options), .timeout = std::chrono::milliseconds(0), .tls = target.tls};
  auto headers = authorization(target);
  if (!headers) return report(headers.error());
  request.headers = std::move(headers).value();
  const bool live = ::isatty(STDERR_FILENO);
  std::optional<json::object> end;
  auto take = [&](std::string_view line) {
    boost::system::error_code ec;
    auto event = line.starts_with("data:") ? json::parse(line.substr(5), ec) : json::value();
    if (ec || !event.is_object()) return true;
    const auto type = text(event.as_object(), "type");
    if (type == "done") end = std::move(event.as_object());
    else if (live && type == "progress") show_progress(event.as_object());
    return true;
  };
  auto answer = call_lines(request, [] { return true; }, take);
  if (live) std::cerr << "\r\033[K" << std::flush;
  if (!answer) return report(answer.error());
  if (answer.value().status >= 400) {
    auto envelope = envelope_of(request.url, std::move(answer).value());
    return envelope ? refused(envelope.value()) : report(envelope.error());
  }
  if (!end) return report(core::unavailable("the comparison was interrupted: the server stopped, or the connection broke"));
  if (target.json) std::cout << json::serialize(*end) << "\n";
  else show_end(*end);
  return all_is_well(*end) ? exit_ok : exit_refused;
}

}  // namespace flexi::apps::cli
