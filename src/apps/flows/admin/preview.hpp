// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs messages through an action's steps and its destinations' expressions, with the pipeline's own code, and delivers
// nothing.

#include <memory>

#include "pipeline/pipeline.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "runtime/text/json.hpp"
#include "services/broker/custom_action_options.hpp"
#include "steps/environment.hpp"

namespace flexi::apps {

struct PreviewRequest {
  std::string action;
  std::optional<std::vector<std::string>> steps{};  ///< none: the configured ones
  core::Batch inputs{};
  std::string table{};                                                       ///< of a sync job's inputs
  std::optional<std::string> answer{};                                       ///< JSON that every `call` gets
  std::function<steps::Environment::Service(const std::string&)> service{};  ///< makes real calls instead
  /// Its steps may read only the files that the configured ones name, and fewer records are shown.
  bool is_remote = false;
  /// The preview adds to it, and lists all that it has.
  std::shared_ptr<runtime::DiagnosticLog> diagnostics = std::make_shared<runtime::DiagnosticLog>();
};

/// @return the JSON of FlowPreview in schemas/openapi.yaml; not_found if there is no such action
core::Result<std::string> preview(const services::broker::CustomActions& actions, const PreviewRequest& request);

/// The operation flows.try. It blocks.
core::Result<core::Reply> preview_message(const services::broker::CustomActions& actions, pipeline::Pipeline& pipeline,
                                          runtime::JsonObject& params);

}  // namespace flexi::apps
