// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/new_tables.hpp"

#include <algorithm>
#include <vector>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rules.hpp"
#include "engine/field_edits.hpp"

namespace flexi::apps {

using core::Result;

namespace {

using SyncStates = std::vector<tables::SyncState>;

/// Empty for a first run.
Result<SyncStates> states_of_job(const engine::SyncJob& job, bool lists_states) {
  FLEXI_TRY(auto states, job.sink->list_states());
  // The source's address may have changed.
  std::erase_if(states, [&job](const tables::SyncState& state) {
    const auto& own = job.inputs.front().origin.job;
    const bool is_own = (!own.empty() && state.origin.job == own) ||
                        std::ranges::contains(job.inputs, state.origin.table, &engine::SyncInput::name);
    return state.run == 0 || !is_own;
  });
  if (lists_states) return states;
  job.sink->limit_to(job.options.partition);
  for (std::size_t i = 0; i < job.inputs.size() && states.empty(); ++i) {
    FLEXI_TRY(auto survey, job.sink->survey(i, {}));
    if (survey.state.run > 0 || !survey.state.columns.empty()) states.push_back(std::move(survey.state));
  }
  return states;
}

bool has_undecided_text(const engine::SyncInput& input, const rows::Schema& table, const tables::Names& ancestors,
                        const SyncStates& states) {
  const auto is_undecided = [&](const rows::Column& column) {
    const auto excludes_it = [&column](const std::string& name) { return engine::excludes_field(name, column.name); };
    const auto has_inherited_it = [&](const tables::SyncState& state) {
      return tables::has_name(ancestors, state.origin.table) && tables::has_name(state.columns, column.name);
    };
    return tables::could_hold_text(column) && !input.decisions.covers(column.name) &&
           std::ranges::none_of(input.excluded, excludes_it) && std::ranges::none_of(states, has_inherited_it);
  };
  return table.columns.empty() || std::ranges::any_of(table.columns, is_undecided);
}

}  // namespace

Result<void> guard_additions(engine::SyncJob& job, const SourceParts& source,
                             const services::broker::CustomActionOptions& action, bool lists_states) {
  FLEXI_TRY(const auto rules, RowRules::parse(action.masks, action.where, job.inputs.front().name));
  const auto hides_values = [](const auto& own) {
    return decisions_of(own.second.masks, {}, RowPlace::root).hides_any();
  };
  if (std::ranges::none_of(rules, hides_values)) return core::ok();
  for (auto& input : job.inputs) input.guards_columns = true;
  if (!source.selection) return core::ok();

  FLEXI_TRY(const auto states, states_of_job(job, lists_states));
  tables::Names named = source.selection->included();
  for (const auto& [section, table] : action.job.tables) named.push_back(table.name_or(section));
  for (std::size_t i = 0; i < job.inputs.size() && !states.empty(); ++i) {
    auto& input = job.inputs[i];
    const bool is_forced_copy = job.options.is_forced && !input.masked_original.empty();
    const bool is_decided = rules.contains(input.name) || tables::has_name(named, input.name) || input.child;
    input.needs_acceptance = !is_decided && !is_forced_copy &&
                             has_undecided_text(input, source.parts[i].schema, source.ancestors_of(input.name), states);
  }
  return core::ok();
}

}  // namespace flexi::apps
