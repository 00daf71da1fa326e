// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/write_through.hpp"

#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/intake/appender.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

core::Result<void> WriteThrough::publish(const core::BatchRow& batch, const std::string& action,
                                         core::Transaction& transaction) {
  OutgoingBatch outgoing;
  for (const auto& [cursor, queue] : queues_) {
    auto& confirmed = confirmed_[cursor];
    std::vector<bool> rejected(batch.batch->size());
    const auto reject = [&, id = cursor](std::size_t index, const core::Error& error) {
      rejected[index] = true;
      const auto entry = with_context((*batch.batch)[index], batch);
      hold(transaction,
           {.flow = batch.flow,
            .cursor = id,
            .id = entry.id(),
            .at = batch.appended_at,
            .attempts = 1,
            .reason = reason_of(located(error, entry)),
            .entry = entry.encode()});
      transaction.change(id).added.accepted += 1;
    };
    for (std::size_t first = 0; first < batch.batch->size();) {
      outgoing.reset(action, queue, batch.batch->size());
      for (auto i = first; i < batch.batch->size() && outgoing.records().size() < queue.ordered->max_batch_records();
           ++i) {
        const auto entry = with_context((*batch.batch)[i], batch);
        if (!rejected[i] && !confirmed.contains(entry.id())) {
          if (const auto added = outgoing.add(entry, i); !added) reject(i, added.error());
        } else if (i == first) {
          ++first;
        }
      }
      const auto delivered = outgoing.deliver({});
      for (const auto& record : outgoing.records()) {
        if (record.stored) confirmed.emplace(record.message_id);
        if (record.rejection) reject(record.offset, *record.rejection);
      }
      FLEXI_TRY(delivered);
    }
  }
  return core::ok();
}

}  // namespace flexi::pipeline
