// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/flow_monitor.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <set>
#include <vector>

#include "apps/flows/admin/flow_health.hpp"
#include "apps/flows/admin/flow_status.hpp"
#include "core/timestamp.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::apps {

using core::Timestamp;

namespace {

std::int64_t oldest_seconds(const pipeline::DestinationStatus& row, Timestamp now) {
  return row.oldest == Timestamp{}
             ? 0
             : std::max<std::int64_t>(std::chrono::floor<std::chrono::seconds>(now - row.oldest).count(), 0);
}

double or_nan(std::optional<std::uint64_t> value) {
  return value ? static_cast<double>(*value) : std::numeric_limits<double>::quiet_NaN();
}

std::optional<std::uint64_t> unread_bytes(const pipeline::SourceStatus& row) {
  if (row.lag == 0U) return 0;
  if (row.total == 0) return std::nullopt;
  return row.total - std::min(row.done, row.total);
}

std::int64_t seconds_since_1970(Timestamp at) {
  return std::chrono::floor<std::chrono::seconds>(at.time_since_epoch()).count();
}

void export_job(const std::string& action, const pipeline::JobStatus& job, runtime::Metrics& metrics,
                std::vector<runtime::Metrics::Gauge>& gauges) {
  const auto set = [&](const char* name, const char* help, auto value) {
    gauges.emplace_back(metrics.gauge(name, help, {{"action", action}})).set(static_cast<double>(value));
  };
  set("flexi_job_last_success_timestamp_seconds", "When a scheduled job last succeeded; 0 if it never has",
      seconds_since_1970(job.last_success_at));
  set("flexi_job_last_run_timestamp_seconds", "When a scheduled job's last run ended; 0 if there is none",
      seconds_since_1970(job.last_run_at));
  set("flexi_job_last_run_failed", "1 if a scheduled job's last run failed", job.has_failed);
  set("flexi_job_next_run_timestamp_seconds", "When a scheduled job runs next; 0 while it is paused",
      seconds_since_1970(job.next_run_at));
}

void export_disk_space(const core::DiskSpace& space, runtime::Metrics& metrics) {
  if (space.free_bytes >= core::DiskSpace::kUnlimited) return;
  metrics.gauge("flexi_journal_disk_used_bytes", "Bytes in use in the embedded database, which holds the journal")
      .set(static_cast<double>(space.used_bytes));
  metrics.gauge("flexi_journal_disk_free_bytes", "Bytes by which the embedded journal can still grow")
      .set(static_cast<double>(space.free_bytes));
}

}  // namespace

std::int64_t FlowMonitor::Rate::add(Timestamp at, std::int64_t value) {
  const auto increase = increases_.empty() ? 0 : std::max<std::int64_t>(value - last_, 0);
  last_ = value;
  increases_.emplace_back(at, increase);
  if (increases_.size() > kRateSamples + 1) increases_.pop_front();
  return increase;
}

double FlowMonitor::Rate::per_second() const {
  if (increases_.size() < 2) return 0;
  const std::chrono::duration<double> period = increases_.back().first - increases_.front().first;
  std::int64_t sum = -increases_.front().second;
  for (const auto& [at, increase] : increases_) sum += increase;
  return period.count() <= 0 ? 0 : std::round(10 * static_cast<double>(sum) / period.count()) / 10;
}

void FlowMonitor::sample_source(const pipeline::SourceStatus& row, Timestamp now) {
  using State = pipeline::SourceStatus::State;
  auto& counters = sources_[row.label];
  counters.seen_at = now;
  counters.accepted.add(now, static_cast<std::int64_t>(row.committed));
  counters.gauges.clear();
  const auto set = [&](const char* name, const char* help, auto value) {
    counters.gauges.emplace_back(metrics_.gauge(name, help, {{"action", row.action}, {"source", row.source}}))
        .set(static_cast<double>(value));
  };
  set("flexi_source_failing", "1 while a source cannot be read", row.state == State::failing);
  set("flexi_source_paused", "1 while a source is paused, or waits for a decision or for disk space",
      row.state == State::paused || row.state == State::waiting);
  set("flexi_source_lag_messages", "Messages that a source has not read yet; NaN if that is unknown", or_nan(row.lag));
  set("flexi_source_lag_seconds", "How long a source's oldest unread message has waited; NaN if that is unknown",
      or_nan(row.lag_seconds));
  set("flexi_source_retained_bytes", "Bytes of WAL that PostgreSQL keeps for a source's replication slot",
      row.retained_bytes.value_or(0));
  set("flexi_source_lag_bytes", "Bytes of files that a source has not read yet; NaN if that is unknown",
      or_nan(unread_bytes(row)));
  set("flexi_source_lost_messages",
      "All messages that a source's server has removed before they were read; an unknown number counts as one",
      row.lost);
  set("flexi_source_last_loss_timestamp_seconds", "When the latest of those losses was found; 0 if there is none",
      seconds_since_1970(row.last_loss_at));
}

void FlowMonitor::sample_destination(const pipeline::DestinationStatus& row, Minute& second) {
  auto& counters = destinations_[row.label];
  const bool is_first = std::exchange(counters.seen_at, second.at) == Timestamp{};
  if (is_first) {
    counters.finished.add(second.at - kInterval, static_cast<std::int64_t>(row.delivered_elsewhere));
    counters.finished_here.add(second.at - kInterval, 0);
  }
  const auto delivered_here =
      counters.finished_here.add(second.at, static_cast<std::int64_t>(row.delivered - row.delivered_elsewhere));
  const auto delivered = counters.finished.add(second.at, static_cast<std::int64_t>(row.delivered));
  const auto accepted = counters.accepted.add(second.at, row.counts.accepted);
  second.accepted = row.is_steps && !row.parked ? accepted : std::max(second.accepted, accepted);
  if (!row.is_steps) second.delivered += delivered;
  second.dead_lettered += counters.dead.add(second.at, row.counts.dead);
  second.backlog = std::max(second.backlog, row.counts.pending);

  counters.gauges.clear();
  const auto set = [&](const char* name, const char* help, auto value) {
    counters.gauges.emplace_back(metrics_.gauge(name, help, {{"action", row.action}, {"destination", row.destination}}))
        .set(static_cast<double>(value));
  };
  set("flexi_destination_backlog_messages", "Messages in the journal that are due for a destination",
      row.counts.pending);
  set("flexi_destination_oldest_seconds", "Age of the oldest of those messages", oldest_seconds(row, second.at));
  const auto overdue = overdue_time(row, second.at).count();
  set("flexi_destination_overdue_seconds", "Age of a destination's oldest waiting message, less its `max_age`",
      overdue);
  set("flexi_destination_collected_messages",
      "Messages of the backlog that wait for an object whose `max_age` has not passed",
      !row.job && row.max_age.count() > 0 && overdue == 0 ? row.counts.pending : 0);
  set("flexi_destination_dead_letters", "Dead letters of a destination in the journal", row.counts.dead);
  set("flexi_destination_failing", "1 while a destination's attempts fail", !row.failure.empty() && row.paused.empty());
  set("flexi_destination_paused", "1 while a destination is paused or parked", !row.paused.empty() || row.parked);
  if (row.job) export_job(row.action, *row.job, metrics_, counters.gauges);
  metrics_
      .counter("flexi_destination_delivered_total", "Messages that a destination has taken",
               {{"action", row.action}, {"destination", row.destination}})
      .add(static_cast<double>(delivered_here));
}

void FlowMonitor::sample_quota(const pipeline::QuotaStatus& row, Timestamp now) {
  auto& counters = quotas_[row.action];
  counters.seen_at = now;
  counters.gauges.clear();
  const auto set = [&](const char* name, const char* help, auto value) {
    counters.gauges.emplace_back(metrics_.gauge(name, help, {{"action", row.action}})).set(static_cast<double>(value));
  };
  set("flexi_quota_used_ratio", "The part of `queue.max_messages` or `queue.max_bytes` that an action uses", row.fill);
  set("flexi_quota_full", "1 while an action takes no input, because its quota or the disk is full", row.full);
  set("flexi_journal_bytes", "Uncompressed size of an action's waiting and retained messages", row.journal_bytes);
}

void FlowMonitor::sample() {
  auto status = status_();
  // Their count of inputs replaces that of the outputs.
  std::ranges::stable_sort(status.destinations, {}, &pipeline::DestinationStatus::is_steps);
  const auto now = std::chrono::system_clock::now();
  std::lock_guard lock(mutex_);
  std::map<std::string, Minute> seconds;
  for (const auto& row : status.sources) sample_source(row, now);
  for (const auto& row : status.destinations)
    if (is_shown(row)) sample_destination(row, seconds.try_emplace(row.action, Minute{now}).first->second);
  for (const auto& row : status.quotas) sample_quota(row, now);
  export_disk_space(status.space, metrics_);
  // A metric cannot be removed, so those of a removed endpoint stay at zero.
  for (auto* all : {&sources_, &destinations_, &quotas_})
    std::erase_if(*all, [now](const auto& entry) {
      for (auto gauge : entry.second.seen_at == now ? std::vector<runtime::Metrics::Gauge>() : entry.second.gauges)
        gauge.set(0);
      return entry.second.seen_at != now;
    });

  std::erase_if(history_, [&seconds](auto& entry) { return !seconds.contains(entry.first); });
  for (const Timestamp start = std::chrono::floor<std::chrono::minutes>(now); const auto& [action, second] : seconds) {
    auto& minutes = history_[action];
    if (minutes.empty() || minutes.back().at != start) minutes.push_back({start});
    if (minutes.size() > kHistoryMinutes) minutes.pop_front();
    auto& minute = minutes.back();
    minute.accepted += second.accepted;
    minute.delivered += second.delivered;
    minute.dead_lettered += second.dead_lettered;
    minute.backlog = std::max(minute.backlog, second.backlog);
  }
}

double FlowMonitor::rate_of(const std::map<std::string, Counters>& all, const std::string& label,
                            Rate Counters::* rate) {
  const auto found = all.find(label);
  return found == all.end() ? 0 : (found->second.*rate).per_second();
}

std::string FlowMonitor::overview_json() const {
  const auto status = status_();
  const auto now = std::chrono::system_clock::now();
  std::set<std::string> actions;
  for (const auto& row : status.destinations)
    if (is_shown(row)) actions.insert(row.action);
  std::lock_guard lock(mutex_);
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& action : actions) {
    const auto quota = std::ranges::find(status.quotas, action, &pipeline::QuotaStatus::action);
    json.begin_object().field("action", action).field("full", quota != status.quotas.end() && quota->full);
    if (quota != status.quotas.end() && quota->disk_full) json.field("disk_full", true);
    refusals_.write_fields(json, action);
    std::vector<runtime::LoggedDiagnostic> diagnostics;
    for (const auto& each : status.diagnostics)
      if (each.action == action) diagnostics.push_back(each);
    runtime::write_diagnostics(json.key("diagnostics"), diagnostics);
    json.key("sources").begin_array();
    for (const auto& row : status.sources) {
      if (row.action != action) continue;
      write_source_fields(json.begin_object(), row);
      json.field("per_second", rate_of(sources_, row.label, &Counters::accepted)).end_object();
    }
    json.end_array().key("destinations").begin_array();
    for (const auto& row : status.destinations) {
      if (row.action != action || !is_shown(row)) continue;
      write_destination_fields(json.begin_object(), row);
      json.field("per_second", rate_of(destinations_, row.label, &Counters::finished))
          .field("oldest_seconds", oldest_seconds(row, now))
          .end_object();
    }
    json.end_array().end_object();
  }
  return json.end_array().take();
}

std::string FlowMonitor::history_json(const std::string& action) const {
  std::map<Timestamp, Minute> sums;
  for (std::lock_guard lock(mutex_); const auto& [name, minutes] : history_)
    for (const auto& minute : action.empty() || name == action ? minutes : std::deque<Minute>()) {
      auto& sum = sums[minute.at];
      sum.accepted += minute.accepted;
      sum.delivered += minute.delivered;
      sum.dead_lettered += minute.dead_lettered;
      sum.backlog += minute.backlog;
    }
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& [at, sum] : sums) {
    json.begin_object()
        .field("at", core::to_rfc3339(at))
        .field("accepted", sum.accepted)
        .field("delivered", sum.delivered);
    json.field("dead_lettered", sum.dead_lettered).field("backlog", sum.backlog).end_object();
  }
  return json.end_array().take();
}

}  // namespace flexi::apps
