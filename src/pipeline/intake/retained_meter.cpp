// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/retained_meter.hpp"

#include <atomic>
#include <chrono>
#include <optional>
#include <utility>

namespace flexi::pipeline {

struct RetainedMeter::Gauge {
  ~Gauge() { is_stopping = true; }

  Target target;
  std::optional<std::uint64_t> bytes;
  std::atomic<bool> is_stopping = false;
  std::unique_ptr<Scheduler::Task> task;  ///< last, so that it ends first
};

RetainedMeter::RetainedMeter(Scheduler& scheduler) : scheduler_(scheduler) {}
RetainedMeter::~RetainedMeter() = default;

void RetainedMeter::configure(std::vector<Target> targets) {
  decltype(gauges_) former;  // destroyed after the lock is released, which waits for their tasks
  const std::lock_guard lock(mutex_);
  former.swap(gauges_);
  for (auto& target : targets) {
    const auto& label = target.spec.identity.label;
    gauges_.insert(former.extract(label));
    auto& gauge = gauges_[label];
    if (!gauge) {
      gauge = std::make_unique<Gauge>();
      gauge->task = scheduler_.create_task([this, own = gauge.get()] { return measure(*own); });
    }
    gauge->target = std::move(target);
  }
  for (const auto& [label, gauge] : former) gauge->is_stopping = true;
}

void RetainedMeter::set_checkpoint(const std::string& label, const std::string& checkpoint) {
  const std::lock_guard lock(mutex_);
  if (const auto found = gauges_.find(label); found != gauges_.end()) found->second->target.checkpoint = checkpoint;
}

void RetainedMeter::start() {
  const std::lock_guard lock(mutex_);
  for (const auto& [label, gauge] : gauges_) gauge->task->wake();
}

void RetainedMeter::describe(std::vector<SourceStatus>& sources) const {
  const std::lock_guard lock(mutex_);
  for (auto& source : sources)
    if (const auto found = gauges_.find(source.label); found != gauges_.end() && found->second->bytes)
      source.retained_bytes = found->second->bytes;
}

core::Timestamp RetainedMeter::measure(Gauge& gauge) {
  constexpr std::chrono::seconds kInterval{5};
  std::unique_lock lock(mutex_);
  const auto target = gauge.target;
  lock.unlock();
  // The source's reader reports any errors.
  const auto source = target.spec.open(target.reader);
  if (!source) return scheduler_.now() + kInterval;
  const auto bytes = source.value()->retained_bytes(target.checkpoint, [&gauge] { return gauge.is_stopping.load(); });
  lock.lock();
  if (!bytes && bytes.error().kind == core::ErrorKind::unimplemented) {
    gauge.bytes.reset();
    return Scheduler::kWhenWoken;
  }
  if (bytes) gauge.bytes = bytes.value();
  return scheduler_.now() + kInterval;
}

}  // namespace flexi::pipeline
