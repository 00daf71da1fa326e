// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that empties a backlog without delivering it. Each step is one transaction, so a crash neither
// loses nor doubles a record.
#include <algorithm>
#include <set>

#include "pipeline/cluster/part_recovery.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::HeldRow;
using core::Result;

struct Pipeline::Impl::Evacuation {
  Outcome outcome;  ///< moved, discarded or dead
  std::string reason{};
  core::CursorRow to{};  ///< if moved

  /// @param appender of the flow that receives the records
  /// @return how many it has staged; 0: the backlog is empty
  Result<std::size_t> stage(const Flow& from, core::RowId cursor, Window& window, core::Transaction& transaction,
                            Appender& appender) const {
    constexpr std::size_t kStepRecords = 4096;
    auto& journal = from.environment().journal;
    // The receiving action may have used the same key for another message.
    const auto scoped = [scope = from.row().first_action](core::Entry entry) {
      if (entry.id_from_caller && entry.key_scope.empty()) entry.key_scope = scope;
      return entry;
    };
    FLEXI_TRY(window.fill(kStepRecords, kMaxBatchBytes, Window::Storage::shared));
    for (auto& item : window.items()) {
      item.outcome = outcome;
      item.edit_failures().reason = reason;
      if (outcome != Outcome::moved) continue;
      auto entry = scoped(item.entry());
      entry.is_copy = to.flow == from.id();
      FLEXI_TRY(appender.add_again(entry, to.id));
      transaction.change(to.id).added.accepted += 1;
    }
    window.progress().crash = {};
    window.stage(transaction);
    if (!window.items().empty()) return window.items().size();

    FLEXI_TRY(auto rows,
              journal.list_held({.state = HeldRow::State::delayed, .cursor = cursor, .limit = kStepRecords}));
    if (rows.empty() && outcome == Outcome::moved) {
      FLEXI_TRY(rows, journal.list_held({.state = HeldRow::State::dead, .cursor = cursor, .limit = kStepRecords}));
    }
    for (auto& row : rows) {
      release(transaction, row);
      if (outcome == Outcome::moved) {
        transaction.change(cursor).added.accepted -= 1;
        transaction.change(to.id).added.accepted += 1;
        row.flow = to.flow;
        row.cursor = to.id;
        row.entry = scoped(core::Entry::decode(row.entry)).encode();
      } else {
        row.state = outcome == Outcome::dead ? HeldRow::State::dead : HeldRow::State::discarded;
        row.at = appender.now();
        row.reason = reason;
        if (outcome == Outcome::discarded) row.entry.clear();
      }
      hold(transaction, std::move(row));
    }
    return rows.size();
  }
};

namespace {

enum class Wanted { parked, configured };

Result<std::vector<core::CursorRow>> cursors_labelled(std::vector<core::CursorRow> cursors, Wanted wanted,
                                                      const std::string& label) {
  const bool parked = wanted == Wanted::parked;
  std::erase_if(cursors, [parked](auto& row) {
    return row.parked != parked || (parked && row.counts.pending + row.counts.delayed + row.counts.dead == 0);
  });
  std::string labels;
  for (std::set<core::RowId> listed; const auto& row : cursors)
    if (listed.insert(root_of(row.id)).second) labels += (labels.empty() ? "" : ", ") + row.identity.label;
  std::erase_if(cursors, [&label](auto& row) { return row.identity.label != label; });
  if (!cursors.empty()) return cursors;
  return core::not_found(label + " is not a " + (parked ? "parked backlog" : "configured destination") +
                         (labels.empty() ? "; there is none" : "; choose from " + labels));
}

}  // namespace

Result<Pipeline::Moved> Pipeline::Impl::evacuate(const std::vector<core::CursorRow>& cursors, const Evacuation& order,
                                                 const core::CallContext& context) {
  const auto budget = context.limited_to(context.remaining() / 2);  // the rest is for the last step and the answer
  Moved moved;
  for (const auto& cursor : cursors) {
    remove_sender(cursor.id);
    auto& from = flow(cursor.flow);
    FLEXI_TRY(restore_part_batches(from));
    auto how = order;
    // Within its action, a record stays in its part.
    if (how.to.flow == root_of(cursor.flow)) how.to = from.cursor(in_part(how.to.id, part_of(cursor.id)));
    auto& to = running(how.outcome == Outcome::moved ? how.to.flow : cursor.flow);
    for (;;) {
      auto writes = to.flow.lock_writes();
      FLEXI_TRY(const auto lock, lock_journal({from.id(), to.flow.id()}));
      if (cursor.parked && !from.cursor(cursor.id).parked)
        return core::conflict(cursor.identity.label + " is configured again in another process");
      Window window(from, cursor.id);
      core::Transaction transaction;
      Appender appender(to.flow, transaction);
      FLEXI_TRY(const auto count, how.stage(from, cursor.id, window, transaction, appender));
      if (count == 0) break;
      if (moved.messages > 0 && budget.expired()) {
        moved.more = true;
        return moved;
      }
      appender.finish();
      FLEXI_TRY(commit(transaction));
      writes.unlock();
      if (how.outcome == Outcome::moved && !transaction.held.empty()) to.writer.recheck_delayed();
      moved.messages += count;
    }
  }
  return moved;
}

Result<Pipeline::Moved> Pipeline::reassign_backlog(const std::string& label, const std::string& to_label,
                                                   const core::CallContext& context) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(const auto parked, cursors_labelled(impl_->all_cursors(), Wanted::parked, label));
  FLEXI_TRY(const auto to, cursors_labelled(impl_->all_cursors(), Wanted::configured, to_label));
  const auto action = impl_->flow(parked.front().flow).row().action;
  const auto reshapes = [&action](const FlowSpec& spec) {
    return spec.action == action && spec.destinations.front().shape;
  };
  if (to.front().flow != root_of(parked.front().flow) &&
      std::any_of(impl_->specs.begin(), impl_->specs.end(), reshapes))
    return core::conflict(label + " would bypass the `when` and `shape` of " + action +
                          ": reassign it to a destination of that action");
  if (const auto& into = impl_->flow(to.front().flow);
      into.id() != root_of(parked.front().flow) && !into.is_for_steps({to.front().id}) &&
      into.is_for_steps(into.input_cursors()))
    return core::conflict(label + " would bypass the steps of " + into.row().action + ": reassign it to " +
                          into.row().action + "@steps");
  return impl_->evacuate(parked, {.outcome = Outcome::moved, .to = to.front()}, context);
}

Result<Pipeline::Moved> Pipeline::discard_backlog(const std::string& label, const core::CallContext& context) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(const auto parked, cursors_labelled(impl_->all_cursors(), Wanted::parked, label));
  return impl_->evacuate(parked,
                         {Outcome::discarded, "discarded by an operator; its destination was no longer configured"},
                         context);
}

Result<void> Pipeline::dead_letter_backlogs(const std::string& reason) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(impl_->evacuate(impl_->all_cursors(), {Outcome::dead, reason}, {}));
  return core::ok();
}

}  // namespace flexi::pipeline
