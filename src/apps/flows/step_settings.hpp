// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings of an action that need the journal: steps, origin() and `action:`.

#include "apps/flows/addresses/endpoint_names.hpp"
#include "core/diagnostics.hpp"
#include "steps/chain.hpp"

namespace flexi::apps {

/// For steps that run. The caller adds Environment::service.
steps::Environment step_environment(const std::string& action, const core::Diagnostics& diagnostics);
/// Whether `call` may name this action.
core::Result<void> check_callable(const services::broker::CustomActions& actions, const std::string& name);
/// Its text, followed by the step with a mark below the column.
std::string show_step_error(const steps::StepError& error, std::span<const std::string> texts);

/// Turns `masks` and `where` into steps, sets `origin_names`, and passes `carries_changes` down chains.
void derive_flow_settings(services::broker::CustomActions& actions);

/// With their paths below the table, as check_endpoints(). Reads no file.
runtime::Problems check_steps(const services::broker::CustomActions& actions, Buffer buffer);
/// The files that valid steps cannot read.
runtime::Problems check_step_files(const services::broker::CustomActions& actions);
/// `when` and `shape` that probably do not do what was meant.
void diagnose_expressions(const services::broker::CustomActions& actions, const core::Diagnostics& diagnostics);

}  // namespace flexi::apps
