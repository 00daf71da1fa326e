// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "core/request.hpp"

namespace flexi::pipeline {

/// Runs the pipeline's tasks and supplies time and randomness, so that a simulation can replace all three.
class Scheduler {
 public:
  /// Does one unit of work, and may block.
  /// @return when to run it next
  using Step = std::function<core::Timestamp()>;
  static constexpr core::Timestamp kAgain{}, kWhenWoken = core::Timestamp::max();

  /// Runs a step repeatedly, never concurrently with itself, from the first wake() on.
  class Task {
   public:
    virtual ~Task() = default;
    /// Runs the step as soon as possible. Any thread, also after stop().
    virtual void wake() = 0;
    /// Waits for a running step; no other follows. The destructor does the same.
    virtual void stop() = 0;
    /// Whether it cannot run, because the system refuses another thread.
    virtual bool lacks_thread() const { return false; }
  };

  virtual ~Scheduler() = default;
  virtual std::unique_ptr<Task> create_task(Step step) = 0;
  /// For a step that runs indefinitely, or must never wait behind others.
  /// @param name a literal of at most 15 characters, for debuggers and profilers
  virtual std::unique_ptr<Task> create_dedicated_task(const char* /*name*/, Step step) {
    return create_task(std::move(step));
  }
  /// Whether the system has just refused a thread.
  virtual bool lacks_threads() const { return false; }
  /// How many tasks of one flow should compute at once.
  virtual std::size_t parallelism() const { return 2; }
  virtual core::Timestamp now() const = 0;
  virtual std::uint64_t random() = 0;
};

inline constexpr const char* kThreadLimitMessage =
    "the system allows no more threads; each source needs one. Raise "
    "the limit: pids in Compose, TasksMax in systemd, or `ulimit -u`";

/// Tasks share threads, and a blocked one delays no other.
std::unique_ptr<Scheduler> make_thread_scheduler();

}  // namespace flexi::pipeline
