// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "pipeline/environment.hpp"
#include "pipeline/intake/loss_account.hpp"
#include "pipeline/status.hpp"

namespace flexi::pipeline {

/// Shows the stored losses of the configured sources, whether they run here, in another process or not at all.
/// Lifetime/threads: any thread
class LossMeter {
 public:
  struct Target {
    core::RowId id = 0;
    std::string action{}, display{}, label{};
    friend bool operator==(const Target&, const Target&) = default;
  };

  explicit LossMeter(const Environment& environment);

  /// Replaces the targets, and loads the losses of new ones.
  void configure(const std::vector<Target>& targets);
  /// @param added what the account has just counted
  void report(const LossAccount& account, std::uint64_t added);
  /// Sets the fields of their losses. One that another process has reported is loaded soon.
  void describe(std::vector<SourceStatus>& sources) const;

 private:
  struct Source {
    Target target{};
    runtime::Metrics::Counter counter{};
    std::map<std::int64_t, Losses> by_reader{};
    core::Timestamp loaded_at{};
    bool is_stale = true;

    Losses sum() const;
  };
  /// @return when to try again
  core::Timestamp load_stale();

  const Environment& environment_;
  mutable std::mutex mutex_;
  mutable std::map<std::string, Source> sources_;  ///< by label
  const std::unique_ptr<Scheduler::Task> task_;
};

}  // namespace flexi::pipeline
