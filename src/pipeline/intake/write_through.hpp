// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <unordered_set>
#include <vector>

#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// Publishes records to the queues that buffer an action in place of the journal. See FlowSpec::write_through.
/// Lifetime/threads: used under the flow's write lock
class WriteThrough {
 public:
  using Queues = std::map<core::RowId, DestinationSpec>;  ///< by cursor

  void set_queues(Queues queues) { queues_ = std::move(queues); }
  bool enabled() const { return !queues_.empty(); }

  /// Publishes the batch to every queue. Records that a queue rejects are added to `transaction` as dead letters.
  core::Result<void> publish(const core::BatchRow& batch, const std::string& action, core::Transaction& transaction);
  /// Until this call, a repeated publish() skips what is confirmed, so that one full queue does not flood the others
  /// with copies.
  void committed() { confirmed_.clear(); }

 private:
  Queues queues_;
  std::map<core::RowId, std::unordered_set<std::string>> confirmed_;
};

}  // namespace flexi::pipeline
