// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "pipeline/flow.hpp"
#include "pipeline/messages.hpp"

namespace flexi::pipeline {

inline constexpr std::size_t kMaxListedOutputs = 1000;

/// Lists the retained outputs in the message's receipts. For an input of steps it also adds one receipt for each
/// destination, with the state of the output that is furthest from being stored there.
core::Result<void> add_outputs(MessageDetails& message, const Flow& flow,
                               const std::function<const Flow&(core::RowId)>& flow_of);

}  // namespace flexi::pipeline
