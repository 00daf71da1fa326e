// SPDX-License-Identifier: Apache-2.0
#pragma once

// In a cluster, a caller may wait for `stored` in another process than the one that delivers its record. The answer
// travels in DeliveryRow::replies.
//
// Format, in the primitives of core/bytes.hpp, for each record: offset, 0 or 1 + ErrorKind, message, data, remarks,
// duplicate, retry_after in ms. Reply::extra or Error::answer is the data of a second item with the same offset.

#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// Adds the answer to the transaction's delivery of that record.
void store_reply(core::Transaction& transaction, core::Offset offset, const core::Result<core::Reply>& result);
/// Answers the callers of this process whose records are finished.
core::Result<void> answer_finished_waiters(Flow& flow);

}  // namespace flexi::pipeline
