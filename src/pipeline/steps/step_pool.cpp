// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/step_pool.hpp"

#include <algorithm>
#include <utility>

#include "pipeline/steps/step_run.hpp"

namespace flexi::pipeline {

StepPool::~StepPool() {
  for (auto& worker : workers_) worker.task->stop();
}

void StepPool::submit(std::shared_ptr<StepRun> run, std::shared_ptr<const core::Steps> steps,
                      std::shared_ptr<Scheduler::Task> waiter) {
  const std::lock_guard lock(mutex_);
  queue_.push_back({std::move(run), std::move(steps), std::move(waiter)});
  auto worker = std::ranges::find_if(workers_, &Worker::is_idle);
  if (worker == workers_.end()) {
    if (workers_.size() >= scheduler_.parallelism()) return;
    worker = workers_.emplace(workers_.end());
    worker->task = scheduler_.create_task([this, worker] { return work(*worker); });
  }
  worker->is_idle = false;
  worker->task->wake();
}

void StepPool::finish(StepRun& run, core::Steps& steps) {
  std::unique_lock lock(mutex_);
  const auto withdrawn = std::erase_if(queue_, [&run](const Job& job) { return job.run.get() == &run; });
  if (withdrawn == 0) return run_ended_.wait(lock, [&run] { return run.is_done(); });
  lock.unlock();
  run.execute(steps);
}

core::Timestamp StepPool::work(Worker& worker) {
  std::unique_lock lock(mutex_);
  worker.is_idle = queue_.empty();
  if (worker.is_idle) return Scheduler::kWhenWoken;
  const auto job = std::move(queue_.front());
  queue_.pop_front();
  lock.unlock();

  const StageTimer timer(cpu_seconds_);
  if (worker.original.lock() != job.steps) {
    worker.original = job.steps;
    worker.steps = job.steps->copy();
  }
  job.run->execute(*worker.steps);
  if (job.waiter) job.waiter->wake();
  const std::lock_guard notifying(mutex_);  // finish() is now either before its check or asleep
  run_ended_.notify_all();
  return Scheduler::kAgain;
}

}  // namespace flexi::pipeline
