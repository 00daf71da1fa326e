// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// What came of a try to reach one address that the settings name.
struct Tried {
  std::string path;  ///< "actions.orders.from"
  std::string name;  ///< the address, without its login
  core::Result<std::string> found;  ///< what is there, in a few words or none
};

/// Tries every source, destination and service of the actions, all at once.
/// Lifetime: who has not answered when `patience` is over is deadline_exceeded, and its thread goes on: the process is to end soon
std::vector<Tried> try_endpoints(const services::broker::CustomActions& actions, std::chrono::milliseconds patience);

}  // namespace flexi::apps
