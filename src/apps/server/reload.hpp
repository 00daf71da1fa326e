// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "apps/server/process.hpp"
#include "core/handler.hpp"

namespace flexi::apps {

/// Answers system.reload: reads the settings once more, from where they came at the start, and takes their actions
/// without a restart. What else has changed it names. All other actions go on to the system's own handler.
/// Lifetime/threads: any thread; all that it is given outlives it
class ReloadService final : public core::Handler {
 public:
  using Load = std::function<LoadedSettings()>;
  /// @return notes for the operator
  using Replace =
      std::function<core::awaitable<core::Result<std::vector<std::string>>>(services::broker::CustomActions actions)>;
  /// @param load null: these settings can't be read again
  ReloadService(const Settings& settings, Load load, Replace replace, core::Handler& system, Process& process)
      : settings_(settings), load_(std::move(load)), replace_(std::move(replace)), system_(system), process_(process) {}

  /// @return invalid_argument with every problem of the settings: then nothing has changed
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// For a signal: says in the log what came of it.
  core::awaitable<void> reload();

 private:
  core::awaitable<core::Result<core::Reply>> take();
  Settings settings_;  ///< as they hold now
  /// The settings of actions, with the values that their references had when they took effect.
  static std::map<std::string, std::string> expand(const Settings& settings);
  std::map<std::string, std::string> expanded_ = expand(settings_);
  const Load load_;
  const Replace replace_;
  core::Handler& system_;
  Process& process_;
  bool busy_ = false;  ///< on the first shard, as settings_
};

}  // namespace flexi::apps
