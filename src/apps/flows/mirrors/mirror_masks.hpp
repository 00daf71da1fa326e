// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "pipeline/spec.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Tells the flow's mirrors which columns are masked.
void announce_masks(pipeline::FlowSpec& flow, const services::broker::CustomActionOptions& action);

}  // namespace flexi::apps
