// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/progress_watch.hpp"

#include "services/alerts/status_rows.hpp"

namespace flexi::services::alerts {

std::map<std::string, ProgressWatch::Endpoint> ProgressWatch::endpoints_of(std::string_view system) {
  std::map<std::string, Endpoint> endpoints;
  dom::parser parser;
  dom::object root;
  if (parser.parse(system.data(), system.size()).get(root)) return endpoints;
  for (const std::string kind : {"source", "destination"})
    for (const auto& row : rows_of(root, (kind + "s").c_str())) {
      const auto state = text_of(row, "state");
      if (state == "parked") continue;  // it has an alert of its own
      const bool is_source = kind == "source";
      const bool is_caught_up = state == "ended" || (row["lag"].is_number() && number_of(row, "lag") == 0);
      for (const auto& cause :
           {failure_cause(row, kind), (is_source ? kLaggingCause : kWaitingCause) + text_of(row, "label")}) {
        auto& sum = endpoints.try_emplace(cause, Endpoint{.is_source = is_source, .seems_well = true}).first->second;
        sum.is_held_up |= state == "failing" || state == "paused" || state == "waiting";
        sum.has_work |= is_source ? !is_caught_up : number_of(row, "pending") > 0;
        sum.seems_well &= is_source && state == "read" && row["lag_seconds"].is_number();
        sum.done += number_of(row, is_source ? "taken" : "delivered");
        sum.pending += number_of(row, "pending");
      }
      // Only a measurement shows that less WAL is retained.
      const Endpoint slot{.is_source = true, .has_work = !row["retained_bytes"].is_number(), .seems_well = true};
      if (is_source) endpoints[kRetainedCause + text_of(row, "label")] = slot;
    }
  return endpoints;
}

bool ProgressWatch::has_ended(const Stall& stall, const Endpoint* current, core::Timestamp now) const {
  const auto& former = stall.endpoint;
  const bool is_quiet = now - stall.troubled_at >= quiet_time_;
  if (!current) return !former.is_source || is_quiet;
  if (current->is_held_up) return false;
  const bool has_progressed = current->done > former.done || current->pending < former.pending;
  return has_progressed || !current->has_work || (current->seems_well && is_quiet);
}

std::set<std::string> ProgressWatch::stalled_causes(std::string_view system, const std::vector<Condition>& conditions,
                                                    core::Timestamp now) {
  if (conditions.empty() && stalls_.empty()) return {};
  const auto endpoints = endpoints_of(system);
  std::set<std::string> stalled;
  for (const auto& condition : conditions)
    if (const auto found = endpoints.find(condition.cause); found != endpoints.end()) {
      stalls_[condition.cause] = {found->second, now};
      stalled.insert(condition.cause);
    }
  for (auto next = stalls_.begin(); next != stalls_.end();) {
    const auto entry = next++;
    auto& [cause, stall] = *entry;
    if (stalled.contains(cause)) continue;
    const auto found = endpoints.find(cause);
    const auto* current = found == endpoints.end() ? nullptr : &found->second;
    if (has_ended(stall, current, now)) {
      stalls_.erase(entry);
      continue;
    }
    stalled.insert(cause);
    if (!current) continue;
    stall.endpoint = *current;  // its counts begin again when it moves
    if (!current->seems_well) stall.troubled_at = now;
  }
  return stalled;
}

}  // namespace flexi::services::alerts
