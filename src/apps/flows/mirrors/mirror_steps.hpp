// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides how an action's steps and `when` treat change events, if these reach a destination with apply=changes.
//
// Format: EndpointIdentity::base of the cursor of steps that name `$.after` is "steps:initial" if the flow began with
// them, and "steps:changed" if it got them later. It stays "steps" while they are those with which 0.3.0 ran.

#include <functional>
#include <optional>
#include <string>

#include "apps/flows/mirrors/mirror_trial.hpp"
#include "core/journal.hpp"
#include "expressions/row_changes.hpp"
#include "pipeline/spec.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// EndpointIdentity::address of the steps' cursor.
std::string address_of_steps(const services::broker::CustomActionOptions& action);

/// Lifetime/threads: one thread; views the actions
class MirrorSteps {
 public:
  /// For a new flow, until recall() is called.
  MirrorSteps(const services::broker::CustomActions& actions, std::string name, const core::Diagnostics& diagnostics);

  /// Whether its steps or expressions name `$.after`. Otherwise recall() is not needed.
  bool names_rows() const;
  void recall(const core::Journal::Snapshot& stored);
  const std::string& base_of_steps() const { return base_; }

  /// None unless the steps, or this destination, lead to a mirror.
  std::optional<expressions::MirrorPolicy> steps_policy() const;
  std::optional<expressions::MirrorPolicy> policy_of(const runtime::NamedAddress& destination) const;

  /// The address to open: PostgreSQL must read unchanged large values for some steps.
  runtime::NamedAddress source_address(runtime::NamedAddress source) const;
  /// None: there is nothing to check.
  std::optional<MirrorTrial> trial() const;
  /// Makes opening the source run that trial. A problem stops a new flow, and is a warning in an existing one.
  void add_check(pipeline::SourceSpec& spec, const std::string& url) const;

 private:
  bool leads_to_mirror(const runtime::NamedAddress& destination) const;
  /// Of the steps and each `when`, here and in the actions that it feeds.
  bool needs_whole_rows() const;
  /// Of its sources, and those of the actions that feed it.
  bool has_whole_rows() const;

  const services::broker::CustomActions& actions_;
  const std::string name_;
  const services::broker::CustomActionOptions& action_;
  const std::optional<expressions::RowEffects> effects_;  ///< none: the steps do not name `$.after`
  expressions::MirrorPolicy policy_{.rejects = true};
  std::string base_{pipeline::kStepsKind};
  bool is_new_ = true;
};

}  // namespace flexi::apps
