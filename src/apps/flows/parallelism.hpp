// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "apps/flows/addresses/endpoint_names.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Why the action cannot be divided into parts, and what to do. Empty: it can.
std::string parallelism_problem(const services::broker::CustomActions& actions, const std::string& name, Buffer buffer);

}  // namespace flexi::apps
