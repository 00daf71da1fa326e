// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "connectors/redis/session.hpp"
#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/suggestion.hpp"

namespace flexi::connectors::redis {

/// Looks at up to about 20,000 keys.
inline core::Result<std::string> suggest_stream(Session& session, Clock::time_point deadline) {
  constexpr int kMaxScans = 20;
  std::set<std::string> names;
  std::string cursor = "0";
  for (int scans = 0; scans < kMaxScans && (scans == 0 || cursor != "0"); ++scans) {
    const auto reply = session.call({"SCAN", cursor, "COUNT", "1000", "TYPE", "stream"}, deadline);
    if (!reply && reply.error().sent == core::Sent::maybe) return reply.error();
    if (!reply || reply.value().size() < 3) break;
    cursor = reply.value()[1].text;
    for (const auto& key : reply.value().subspan(3)) names.emplace(key.text);
  }
  return drivers::suggestion(session.server().stream, std::move(names));
}

/// @param session is open
/// @return not_found; ok also if the server refuses to tell
inline core::Result<void> check_stream_exists(Session& session, Clock::time_point deadline) {
  const auto type = session.call({"TYPE", session.server().stream}, deadline);
  if (!type && type.error().sent == core::Sent::maybe) return type.error();
  if (!type || type.value().front().text != "none") return core::ok();
  FLEXI_TRY(const auto suggestion, suggest_stream(session, deadline));
  return core::not_found(session.server().name + ": there is no such stream" + suggestion);
}

inline core::Result<void> report_missing_stream(Session& session, core::Intake& intake, Clock::time_point deadline) {
  auto checked = check_stream_exists(session, deadline);
  if (checked || checked.error().kind != core::ErrorKind::not_found) return checked;
  intake.diagnostics().about("").report("source-missing"_code,
                                        checked.error().message + "; it is read as an empty one");
  return core::ok();
}

inline core::Result<std::string> probe_existing_stream(Server server) {
  const auto deadline = Clock::now() + core::Destination::kTimeout;
  Session session(std::move(server));
  FLEXI_TRY(session.probe({}));  // also finds the stream's node in a cluster
  FLEXI_TRY(session.open(deadline));
  FLEXI_TRY(check_stream_exists(session, deadline));
  return std::string();
}

}  // namespace flexi::connectors::redis
