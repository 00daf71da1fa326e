// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/lineage.hpp"

#include <set>

#include "pipeline/admin/message_filter.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/rendered_batch.hpp"

namespace flexi::pipeline {

namespace {

/// In descending order of precedence.
constexpr std::pair<MessageState, core::Receipt::State> kOutputStates[] = {
    {MessageState::waiting, core::Receipt::State::queued},
    {MessageState::dead, core::Receipt::State::dead_lettered},
    {MessageState::discarded, core::Receipt::State::discarded},
    {MessageState::delivered, core::Receipt::State::stored},
    {MessageState::filtered, core::Receipt::State::filtered}};

struct Outputs {
  std::vector<std::string> listed{};
  std::map<std::string, std::map<std::string, MessageState>> states{};  ///< by label and id
};

core::Result<Outputs> find_outputs(const Flow& flow, const std::set<core::Offset>& batches, std::string_view input_id) {
  Outputs outputs;
  StateReader states(flow);
  for (const auto first : batches) {
    FLEXI_TRY(const auto row, flow.read(first));
    for (std::size_t i = 0; row && i < row->batch->size(); ++i) {
      if ((*row->batch)[i].input_id != input_id) continue;
      const auto entry = rendered(*row->batch)[i];
      const auto id = entry.id();
      if (outputs.listed.size() < kMaxListedOutputs && std::ranges::count(outputs.listed, id) == 0)
        outputs.listed.push_back(id);
      for (const auto cursor : row->targets) {
        FLEXI_TRY(outputs.states[states.label_of(cursor)][id], states.state_of(cursor, row->first + i, entry));
      }
    }
  }
  return outputs;
}

void add_summaries(MessageDetails& message, core::Receipt receipt, const Outputs& outputs) {
  receipt.outputs.clear();
  receipt.attempts = 0;
  receipt.at = {};
  for (const auto& [label, states] : outputs.states)
    for (const auto& [state, shown] : kOutputStates) {
      const auto count = std::ranges::count(states, state, [](auto& entry) { return entry.second; });
      if (count == 0) continue;
      receipt.action = label;
      receipt.state = shown;
      receipt.reason = std::to_string(count) + " of " + std::to_string(states.size()) + " outputs";
      message.destinations.push_back({receipt});
      break;
    }
}

}  // namespace

core::Result<void> add_outputs(MessageDetails& message, const Flow& flow,
                               const std::function<const Flow&(core::RowId)>& flow_of) {
  for (const auto& cursor : flow.cursors()) {
    const bool is_steps = cursor.identity.kind == kStepsKind;
    const auto own = std::ranges::find(message.destinations, cursor.identity.label, [](auto& destination) {
      return destination.receipt.action;
    });
    if ((!is_steps && cursor.identity.kind != kActionKind) || own == message.destinations.end()) continue;
    const auto id = own->receipt.id.str();
    FLEXI_TRY(const auto spans, flow.environment().journal.find_spans(output_position(id)));
    const Flow* into = nullptr;
    std::set<core::Offset> batches;
    for (const auto& span : spans) {
      const auto& candidate = flow_of(span.flow);
      if (is_steps ? &candidate != &flow
                   : cursor.identity.address != cursor.identity.kind + ":" + candidate.row().action)
        continue;
      into = &candidate;
      batches.insert(span.batch);
    }
    if (!into) continue;
    FLEXI_TRY(const auto outputs, find_outputs(*into, batches, id));
    own->receipt.outputs = outputs.listed;
    if (is_steps) add_summaries(message, own->receipt, outputs);
  }
  return core::ok();
}

}  // namespace flexi::pipeline
