// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"
#include "core/diagnostics.hpp"
#include "core/result.hpp"

namespace flexi::apps {

/// What came of a try to reach one address that the settings name.
struct Tried {
  std::string path;                 ///< "actions.orders.from"
  std::string name;                 ///< the address, without its login
  core::Result<std::string> found;  ///< what is there, in a few words or none
};

/// Connects to both ends of a job with `sync`, and writes nothing.
using TrySync = std::function<core::Result<void>(const services::broker::CustomActionOptions&)>;

/// Tries every source, destination and service of the actions, and the servers in server_checks(), all at once.
/// Lifetime: who has not answered when `patience` is over is deadline_exceeded, and its thread goes on: the process is
/// to end soon, before `settings` does
std::vector<Tried> try_endpoints(const Settings& settings, std::chrono::milliseconds patience,
                                 const core::Diagnostics& diagnostics, const TrySync& try_sync);

}  // namespace flexi::apps
