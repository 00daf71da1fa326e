// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/loss_meter.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace flexi::pipeline {

namespace {

/// A report may precede its commit, or come from a release that stores no losses.
constexpr std::chrono::seconds kLossReloadPause{2};
/// Reports show only the latest loss of a source, which may hide that of another reader.
constexpr std::chrono::seconds kLossReloadInterval{30};

void keep_larger(Losses& known, const Losses& other) {
  if (other.count > known.count) known = other;
}

}  // namespace

Losses LossMeter::Source::sum() const {
  Losses sum;
  for (const auto& [reader, losses] : by_reader) {
    const auto count = sum.count + losses.count;
    if (losses.last_at >= sum.last_at) sum = losses;
    sum.count = count;
  }
  return sum;
}

LossMeter::LossMeter(const Environment& environment)
    : environment_(environment), task_(environment.scheduler.create_task([this] { return load_stale(); })) {}

void LossMeter::configure(const std::vector<Target>& targets) {
  std::unique_lock lock(mutex_);
  auto former = std::exchange(sources_, {});
  for (const auto& target : targets) {
    auto& source = sources_[target.label];
    if (auto known = former.extract(target.label); known && known.mapped().target == target) {
      source = std::move(known.mapped());
      continue;
    }
    source.target = target;
    source.counter =
        environment_.metrics.counter("flexi_source_lost_total",
                                     "Records that a server removed before they were read; an unknown number counts "
                                     "as one. In a cluster, those that this process has found since it started",
                                     {{"action", target.action}, {"source", target.display}});
  }
  lock.unlock();
  if (load_stale() != Scheduler::kWhenWoken) task_->wake();
}

core::Timestamp LossMeter::load_stale() {
  std::vector<Target> stale;
  for (const std::lock_guard lock(mutex_); const auto& [label, source] : sources_)
    if (source.is_stale) stale.push_back(source.target);
  for (const auto& target : stale) {
    const auto rows = load_loss_rows(environment_.journal, target.id);
    const auto now = environment_.scheduler.now();
    if (!rows) return now + kLossReloadPause;  // the writers report a journal that fails
    const std::lock_guard lock(mutex_);
    const auto found = sources_.find(target.label);
    if (found == sources_.end() || found->second.target != target) continue;
    auto& source = found->second;
    for (const auto& row : rows.value()) keep_larger(source.by_reader[reader_of_loss_row(row)], Losses::decode(row));
    source.loaded_at = now;
    source.is_stale = false;
    // The counters of a cluster's processes are added up, so they must not all resume at the total.
    const auto missing = static_cast<double>(source.sum().count) - source.counter.value();
    if (!environment_.shared && missing > 0) source.counter.add(missing);
  }
  return Scheduler::kWhenWoken;
}

void LossMeter::report(const LossAccount& account, std::uint64_t added) {
  const std::lock_guard lock(mutex_);
  for (auto& [label, source] : sources_) {
    if (source.target.id != account.source()) continue;
    source.counter.add(static_cast<double>(added));
    source.by_reader[account.reader()] = account.losses();
  }
}

void LossMeter::describe(std::vector<SourceStatus>& sources) const {
  const auto now = environment_.scheduler.now();
  const std::lock_guard lock(mutex_);
  for (auto& row : sources) {
    const auto found = sources_.find(row.label);
    if (found == sources_.end()) continue;
    auto& source = found->second;
    auto sum = source.sum();
    const bool has_newer = row.last_loss_at > sum.last_at;
    const bool is_due = now >= source.loaded_at + (has_newer ? kLossReloadPause : kLossReloadInterval);
    if (environment_.shared && (has_newer || sum.count > 0) && is_due && !source.is_stale) {
      source.is_stale = true;
      task_->wake();
    }
    row.lost = sum.count;
    if (has_newer) continue;
    row.last_loss = std::move(sum.last_reason);
    row.last_loss_at = sum.last_at;
  }
}

}  // namespace flexi::pipeline
