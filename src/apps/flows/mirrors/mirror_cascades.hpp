// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "pipeline/spec.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Lets the source send cascades instead of new snapshots, if every destination has the rows that they need.
void enable_mirror_cascades(pipeline::FlowSpec& flow, const services::broker::CustomActionOptions& action);

}  // namespace flexi::apps
