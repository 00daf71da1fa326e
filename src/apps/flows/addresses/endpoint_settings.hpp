// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "apps/flows/addresses/endpoint_names.hpp"
#include "core/diagnostics.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// A list from the environment is split at every comma, also between the hosts of one address. This rejoins the parts
/// that have no scheme.
void join_hosts(std::vector<runtime::NamedAddress>& entries);
void join_hosts(std::vector<std::string>& urls);

/// Every invalid `from`, `to`, `when` and `shape`, with its path below the table: "orders.to".
runtime::Problems check_endpoints(const services::broker::CustomActions& actions, Buffer buffer = Buffer::journal);
/// Valid addresses whose guarantees are weaker than users may expect.
void diagnose_endpoints(const services::broker::CustomActions& actions, const core::Diagnostics& diagnostics);
/// Whether a destination has apply=changes.
bool applies_changes(const runtime::NamedAddress& entry);
/// Whether it has a change source, or both a source and a destination with apply=changes.
bool carries_changes(const services::broker::CustomActionOptions& action);
/// The addresses of its sources that listen for other machines and ask for no credential.
std::vector<std::string> open_sources(const services::broker::CustomActionOptions& action);
/// Sources that every replica of a process would read in full, because no shared journal gives them one owner.
void diagnose_single_readers(const services::broker::CustomActions& actions, const core::Diagnostics& diagnostics);

}  // namespace flexi::apps
