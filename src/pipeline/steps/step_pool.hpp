// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <mutex>

#include "core/steps.hpp"
#include "pipeline/scheduler.hpp"
#include "pipeline/stage_timer.hpp"

namespace flexi::pipeline {

class StepRun;

/// Executes a flow's runs of steps on several cores, oldest first. Its users take the results in their own order.
/// Each worker is a task with its own copy of the steps, and is created when a run would otherwise wait.
/// Lifetime/threads: any thread
class StepPool {
 public:
  StepPool(Scheduler& scheduler, runtime::Metrics& metrics)
      : scheduler_(scheduler), cpu_seconds_(StageTimer::counter(metrics, "steps")) {}
  ~StepPool();

  /// @param steps with Steps::is_parallel()
  /// @param waiter woken when the run is done; null: none
  void submit(std::shared_ptr<StepRun> run, std::shared_ptr<const core::Steps> steps,
              std::shared_ptr<Scheduler::Task> waiter = nullptr);
  /// Waits for a submitted run, or executes it with `steps` if no worker has started it.
  void finish(StepRun& run, core::Steps& steps);

 private:
  struct Job {
    std::shared_ptr<StepRun> run;
    std::shared_ptr<const core::Steps> steps;
    std::shared_ptr<Scheduler::Task> waiter;
  };
  struct Worker {
    std::weak_ptr<const core::Steps> original;
    std::unique_ptr<core::Steps> steps;
    bool is_idle = false;
    std::unique_ptr<Scheduler::Task> task;
  };

  core::Timestamp work(Worker& worker);

  Scheduler& scheduler_;
  runtime::Metrics::Counter cpu_seconds_;
  std::mutex mutex_;  ///< the queue, the list, and Worker::is_idle
  std::condition_variable run_ended_;
  std::deque<Job> queue_;
  std::list<Worker> workers_;
};

}  // namespace flexi::pipeline
