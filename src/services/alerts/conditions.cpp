// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/conditions.hpp"

#include <algorithm>
#include <cctype>

#include "core/timestamp.hpp"
#include "runtime/config/units.hpp"
#include "services/alerts/status_rows.hpp"

namespace flexi::services::alerts {

namespace {

bool is_paused_by_receiver(const dom::object& row) { return text_of(row, "paused_by") == "receiver"; }

void add_parts(const dom::object& system, std::vector<Condition>& all) {
  dom::object parts;
  if (system["readiness"]["parts"].get(parts)) return;
  for (auto [name, state] : parts)
    if (std::string_view why; !state.get(why) && why != "ok")
      all.push_back({std::string(name), std::string(name) + ": " + std::string(why)});
}

/// Services that can't be reached by any address.
void add_peers(const dom::object& system, std::vector<Condition>& all) {
  dom::array peers;
  if (system["peers"].get(peers)) return;
  for (dom::element element : peers) {
    dom::object peer;
    dom::array addresses;
    if (element.get(peer) || peer["addresses"].get(addresses) || addresses.size() == 0) continue;
    const bool down = std::all_of(addresses.begin(), addresses.end(), [](dom::element address) {
      std::string_view state;
      return !address["state"].get(state) && state != "used";
    });
    if (const auto name = text_of(peer, "peer"); down) all.push_back({name, name + " can't be reached"});
  }
}

/// Systems of others, in a list of `kind`s: those that fail.
void add_ends(const dom::object& system, const std::string& kind, const std::string& what,
              std::vector<Condition>& all) {
  dom::array ends;
  if (system[kind + "s"].get(ends)) return;
  for (dom::element element : ends) {
    dom::object end;
    if (element.get(end) || text_of(end, "state") != "failing") continue;
    const auto name = text_of(end, kind.c_str());
    // Its server can't be reached.
    const auto is_told = [&name](const Condition& condition) { return name.starts_with(condition.cause); };
    if (std::any_of(all.begin(), all.end(), is_told)) continue;
    all.push_back({failure_cause(end, kind),
                   "messages of " + text_of(end, "action") + what + name + ": " + text_of(end, "because")});
  }
}

/// Custom services whose calls all end in a lost connection or a 502.
void add_outages(const dom::object& system, std::vector<Condition>& all) {
  const auto destinations = rows_of(system, "destinations");
  for (auto& row : rows_of(system, "outages")) {
    const auto action = text_of(row, "action");
    const auto is_reported = [&action](auto& destination) {
      return text_of(destination, "label") == action && text_of(destination, "state") == "failing";
    };
    if (std::ranges::none_of(destinations, is_reported))
      all.push_back({"outage: " + action, "the service of " + action + " is down: " + text_of(row, "because")});
  }
}

/// Whether another alert already says why the messages of this action or destination wait.
bool is_explained(const dom::object& system, const std::string& label, const Fill& fill,
                  const std::vector<Condition>& failures) {
  for (auto& row : rows_of(system, "destinations"))
    if (text_of(row, "label") == label && (text_of(row, "state") == "failing" || is_paused_by_receiver(row)))
      return true;
  for (auto& row : rows_of(system, "outages"))
    if (text_of(row, "action") == label) return true;
  const bool is_built_in = label == "log" || label == "mail";
  return std::ranges::any_of(failures, [&](const Condition& failure) {
    const auto& cause = failure.cause;
    if (!cause.contains("://"))
      return cause == "mongodb" ? label == "log"
             : cause == "smtp"  ? label == "mail"
                                : is_built_in || cause == "storage" || cause == "rabbitmq";
    const auto is_its_host = [&cause](auto& entry) { return cause.find("://" + entry.second) != cause.npos; };
    const auto [first, end] = fill.hosts.equal_range(label);
    return is_built_in ? std::ranges::none_of(fill.hosts, is_its_host) : std::any_of(first, end, is_its_host);
  });
}

/// How long a destination keeps messages waiting on purpose.
std::chrono::seconds max_age_of(const dom::object& system, const std::string& label) {
  for (auto& row : rows_of(system, "destinations"))
    if (text_of(row, "label") == label) return std::chrono::seconds(number_of(row, "max_age_seconds"));
  return {};
}

/// @param failures of parts and peers
void add_queue(const dom::object& system, const AlertOptions& options, const Fill& fill,
               const std::vector<Condition>& failures, std::vector<Condition>& all) {
  dom::object queue;
  dom::array overdue;
  if (system["queue"].get(queue) || queue["overdue"].get(overdue)) return;
  for (dom::element element : overdue) {
    dom::object late;
    if (element.get(late) || is_explained(system, text_of(late, "action"), fill, failures)) continue;
    const std::chrono::seconds oldest(number_of(late, "oldest_seconds"));
    const auto action = text_of(late, "action");
    const auto limit = options.waiting + max_age_of(system, action);
    if (late["oldest_seconds"].error() == simdjson::SUCCESS && oldest < limit) continue;
    auto text = std::to_string(number_of(late, "messages")) + " messages of " + action + " wait";
    if (oldest.count() > 0) text += ", the oldest for " + runtime::to_text(oldest);
    all.push_back({kWaitingCause + action, std::move(text)});
  }
}

/// The fuller of the embedded queue's two measures.
double fill_of_queue(const dom::object& system, const Fill& fill) {
  dom::object queue;
  if (fill.max_messages == 0 || fill.max_bytes == 0 || system["queue"].get(queue)) return 0;
  if (double fullest_action = 0; !queue["fill"].get(fullest_action)) return fullest_action;
  const auto messages = static_cast<double>(number_of(queue, "depth") + number_of(queue, "dead_letters"));
  return std::max(messages / static_cast<double>(fill.max_messages),
                  static_cast<double>(number_of(queue, "bytes")) / static_cast<double>(fill.max_bytes));
}

void add_fill(const char* what, double part, std::int64_t percent, std::vector<Condition>& all) {
  if (part * 100 >= static_cast<double>(percent))
    all.push_back({std::string(what) + " full",
                   std::string(what) + " is " + std::to_string(static_cast<int>(part * 100)) + " % full"});
}

/// Parked backlogs and waiting sources, which stay as they are until an operator decides.
void add_open_decisions(const dom::object& system, std::vector<Condition>& all) {
  for (auto& row : rows_of(system, "destinations")) {
    if (is_paused_by_receiver(row))
      all.push_back({"paused: " + text_of(row, "label"),
                     text_of(row, "label") + " is paused: " + text_of(row, "because")});
    const auto messages = number_of(row, "pending") + number_of(row, "delayed");
    if (text_of(row, "state") != "parked" || messages == 0) continue;
    const auto label = text_of(row, "label");
    all.push_back({"parked: " + label, "the backlog of " + label + " (" + std::to_string(messages) +
                                           ") is parked because " + text_of(row, "because")});
  }
  for (auto& row : rows_of(system, "sources"))
    if (const auto label = text_of(row, "label"); text_of(row, "state") == "waiting")
      all.push_back({"source waiting: " + label, "the source " + label + " is waiting: " + text_of(row, "because")});
}

/// A full quota has an alert of its own.
void add_source_lag(const dom::object& system, std::chrono::milliseconds threshold, std::vector<Condition>& all) {
  std::set<std::string> full_actions;
  for (auto& row : rows_of(system, "quotas"))
    if (bool full = false; !row["full"].get(full) && full) full_actions.insert(text_of(row, "action"));
  for (auto& row : rows_of(system, "sources")) {
    const std::chrono::seconds lag(number_of(row, "lag_seconds"));
    if (text_of(row, "state") != "lagging" || lag < threshold || full_actions.contains(text_of(row, "action")))
      continue;
    const auto label = text_of(row, "label");
    all.push_back({kLaggingCause + label, "the source " + label + " is " + runtime::to_text(lag) + " behind"});
  }
}

void add_retained_wal(const dom::object& system, std::int64_t threshold_bytes, std::vector<Condition>& all) {
  for (auto& row : rows_of(system, "sources"))
    if (const auto bytes = number_of(row, "retained_bytes"); bytes >= threshold_bytes)
      all.push_back({kRetainedCause + text_of(row, "label"),
                     "the replication slot of " + text_of(row, "label") + " retains " + std::to_string(bytes >> 20) +
                         " MiB of WAL on the database's disk"});
}

void add_refusals(const dom::object& system, std::vector<Condition>& all) {
  dom::object access;
  if (system["access"].get(access)) return;
  for (auto& row : rows_of(access, "actions"))
    if (bool refusing = false; !row["refusing"].get(refusing) && refusing)
      all.push_back({"refused: " + text_of(row, "action"),
                     "requests for " + text_of(row, "action") + " were refused: " + text_of(row, "last_refusal")});
}

/// A full quota is a cause of its own, so that it is reported even after the warning that preceded it.
void add_quotas(const dom::object& system, std::int64_t threshold_percent, std::vector<Condition>& all) {
  for (auto& row : rows_of(system, "quotas")) {
    const std::string prefix = row["uncollected_messages"].is_number() ? "uncollected_" : "";
    const auto percent_of = [&](const char* used, const char* limit) {
      return number_of(row, (prefix + used).c_str()) * 100 / std::max<std::int64_t>(number_of(row, limit), 1);
    };
    const auto percent = std::max(percent_of("messages", "max_messages"), percent_of("bytes", "max_bytes"));
    const auto action = text_of(row, "action");
    if (percent >= threshold_percent)
      all.push_back({"quota: " + action, "the quota of " + action + " is " + std::to_string(percent) + " % full"});
    if (row["disk_full"].is_bool())
      all.push_back({"disk full: " + action,
                     "the disk is nearly full: the sources of " + action + " are paused and its callers are refused"});
    else if (bool full = false; !row["full"].get(full) && full)
      all.push_back({"quota full: " + action,
                     "the quota of " + action + " is full: its sources are paused and its callers are refused"});
  }
}

}  // namespace

std::vector<Condition> conditions_of(std::string_view system, const Fill& fill, const AlertOptions& options) {
  std::vector<Condition> all;
  dom::parser parser;
  dom::object root;
  double queue = 0;
  if (!parser.parse(system.data(), system.size()).get(root)) {
    add_parts(root, all);
    add_peers(root, all);
    const auto failures = all;
    add_ends(root, "source", " can't be read from ", all);
    add_ends(root, "destination", " can't be delivered to ", all);
    add_outages(root, all);
    add_queue(root, options, fill, failures, all);
    add_open_decisions(root, all);
    add_refusals(root, all);
    add_source_lag(root, options.waiting, all);
    add_retained_wal(root, options.retained_bytes, all);
    add_quotas(root, options.queue_percent, all);
    queue = fill_of_queue(root, fill);
  }
  add_fill("the queue", queue, options.queue_percent, all);
  add_fill("the disk", fill.disk, options.disk_percent, all);
  return all;
}

std::set<std::string> paused_causes(std::string_view system) {
  std::set<std::string> causes;
  dom::parser parser;
  dom::object root;
  if (parser.parse(system.data(), system.size()).get(root)) return causes;
  for (const std::string kind : {"source", "destination"})
    for (auto& row : rows_of(root, (kind + "s").c_str()))
      if (text_of(row, "state") == "paused") causes.insert(failure_cause(row, kind));
  return causes;
}

std::set<std::string> explained_causes(std::string_view system, const Fill& fill) {
  std::set<std::string> causes;
  dom::parser parser;
  dom::object root, queue;
  if (parser.parse(system.data(), system.size()).get(root) || root["queue"].get(queue)) return causes;
  std::vector<Condition> failures;
  add_parts(root, failures);
  add_peers(root, failures);
  for (auto& late : rows_of(queue, "overdue"))
    if (const auto action = text_of(late, "action"); is_explained(root, action, fill, failures))
      causes.insert(kWaitingCause + action);
  return causes;
}

std::vector<Condition> new_losses(std::string_view system, core::Timestamp& seen) {
  std::vector<Condition> losses;
  dom::parser parser;
  dom::object root;
  if (parser.parse(system.data(), system.size()).get(root)) return losses;
  const auto since = seen;
  for (auto& row : rows_of(root, "sources")) {
    const auto at = core::parse_rfc3339(text_of(row, "last_loss_at"));
    if (!at || at.value() <= since) continue;
    seen = std::max(seen, at.value());
    const auto label = text_of(row, "label");
    losses.push_back({"lost: " + label,
                      "messages of " + label + " were lost before they could be read: " + text_of(row, "last_loss")});
  }
  return losses;
}

Condition kind_of(const core::DeadLetter& letter) {
  constexpr std::size_t kMostBytes = 80;
  std::string kind;
  for (unsigned char c : letter.reason) {
    if (kind.size() == kMostBytes) break;
    if (!std::isdigit(c)) kind += static_cast<char>(c);
  }
  return {letter.action + ": " + kind,
          "a message of " + letter.action + " failed permanently: " + letter.reason + " (id " + letter.id.str() + ")"};
}

}  // namespace flexi::services::alerts
