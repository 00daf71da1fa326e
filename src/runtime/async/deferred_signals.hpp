// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace flexi::runtime {

/// While one exists, a SIGINT or SIGTERM that nobody handles ends the process only after its statements have been
/// cancelled. The process still dies of that signal, and at once of a second one.
/// Lifetime/threads: one thread at a time
class DeferredSignals {
 public:
  DeferredSignals();
  DeferredSignals(const DeferredSignals&) = delete;
  DeferredSignals& operator=(const DeferredSignals&) = delete;
  /// Does not return after a signal, so start the cancel first.
  ~DeferredSignals();

  /// After true, the process ends within seconds, even if this object lives on.
  bool has_signal();

 private:
  bool is_ending_ = false;
};

}  // namespace flexi::runtime
