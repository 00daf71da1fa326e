// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "core/flow_fwd.hpp"
#include "pipeline/status.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// An action with `sync` or `replace`.
struct Job {
  std::string name;
  services::broker::CustomActions actions;  ///< it, and the services that its steps may call
  core::Diagnostics diagnostics;
};

struct JobOutcome {
  core::Result<std::string> summary;         ///< one line that says what it did, such as "3 read, 2 written"
  std::vector<pipeline::JobTable> tables{};  ///< empty: it is no sync, or could not start
};

/// Blocks for one run.
using RunJob = std::function<JobOutcome(const Job&, const std::stop_token&)>;

/// Each record asks for a run, and those that have waited share one. They are stored when it succeeds, wait after a
/// transient error, and are otherwise dead letters. Pausing or destroying it cancels the run.
std::unique_ptr<core::Destination> make_job_destination(Job job, RunJob run);

}  // namespace flexi::apps
