// SPDX-License-Identifier: Apache-2.0
#pragma once

// The operations flows.search, flows.message and flows.replay (schemas/openapi.yaml). They block.

#include "pipeline/pipeline.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

core::Result<core::Reply> search_messages(pipeline::Pipeline& pipeline, runtime::JsonObject& params);
core::Result<core::Reply> show_message(pipeline::Pipeline& pipeline, runtime::JsonObject& params);
core::Result<core::Reply> replay_messages(pipeline::Pipeline& pipeline, runtime::JsonObject& params);

}  // namespace flexi::apps
