// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/keyless_targets.hpp"

#include <algorithm>

#include "connectors/mongodb/write/document_id.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::size_t kMaxTargets = 256;

std::string target_name(const Operation& operation) {
  return std::to_string(operation.outgoing->offset) + " " + std::to_string(runtime::name_hash(operation.outgoing->id));
}

/// It ends before an operation that matches nothing, because an earlier one may produce its row.
Result<Document> find_targets(Connection& connection, std::span<const Operation> operations) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  Document targets, taken;
  for (const auto& operation : operations.first(std::min(operations.size(), kMaxTargets))) {
    if (!operation.match || (taken.count() > 0 && std::chrono::steady_clock::now() > deadline)) break;
    Document filter(operation.match->view());
    FLEXI_TRY(const auto found, find_id(connection, operation.table->collection,
                                        filter.document("_id", Document().array("$nin", taken))));
    if (!found) break;
    taken.copy(taken.next_index(), found->view()["_id"]);
    targets.copy(target_name(operation), found->view()["_id"]);
  }
  return targets;
}

}  // namespace

Result<std::size_t> choose_targets(Connection& connection, const Address& address, MirrorCursor& cursor,
                                   std::span<Operation> operations) {
  const auto& first = operations.front();
  Document targets(cursor.targets());
  if (first.match && !targets.view()[target_name(first).c_str()]) {
    FLEXI_TRY(targets, find_targets(connection, operations));
    if (!targets.view().first())
      return core::unavailable(
          address.name_of(first.table->collection) + " has no document that equals `before` in the change " +
          std::string(first.outgoing->id) +
          drivers::changes::with_restart_advice(", whose table has no key: insert that document, or"));
    FLEXI_TRY(cursor.save_targets(connection, targets));
  }
  std::size_t ready = 0;
  for (auto& operation : operations) {
    if (operation.match) {
      const auto id = targets.view()[target_name(operation).c_str()];
      if (!id) break;
      operation.entry.document("q", id_filter(Document().copy("_id", id)));
    }
    ++ready;
  }
  return ready;
}

}  // namespace flexi::connectors::mongodb
