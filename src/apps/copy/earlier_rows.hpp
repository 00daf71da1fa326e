// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drivers/endpoint/endpoint.hpp"
#include "pipeline/spec.hpp"

namespace flexi::apps {

/// Applies the source's current `decimal`, `dates` and `null` to the records of earlier runs, so that `--retry-failed`
/// uses corrected options. 0.2.0 stored no cell format, so an earlier row without one is `strict` if the source's first
/// file is.
void apply_current_cell_options(pipeline::FlowSpec& flow, const drivers::Endpoint& source);

}  // namespace flexi::apps
