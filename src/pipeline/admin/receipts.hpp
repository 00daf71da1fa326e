// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "core/receipt.hpp"
#include "pipeline/flow.hpp"
#include "pipeline/messages.hpp"

namespace flexi::pipeline {

/// What became of a message at one destination.
struct Disposition {
  core::RowId cursor = 0;
  core::Receipt receipt{};            ///< state, reason, attempts and time
  const core::KeyRow* key = nullptr;  ///< the occurrence that it describes; null: the record is held
  std::string held_entry{};
};

/// Requires the flow's write lock.
/// @param occurrences of the id in this flow, in ascending order of offset; the result points into them
core::Result<std::vector<Disposition>> find_dispositions(Flow& flow, std::string_view id,
                                                         std::span<const core::KeyRow> occurrences);

enum class Detail { receipts, all };
/// @param spans those that may contain the id, of any flow
/// @return without destinations if the flow has no such message
core::Result<MessageDetails> find_flow_message(Flow& flow, const core::MessageId& id,
                                               std::span<const core::SpanRow> spans, Detail detail);

/// The caller's trace. A record from a source has one that is derived from its id.
core::TraceContext trace_of(const core::Entry& entry);

}  // namespace flexi::pipeline
