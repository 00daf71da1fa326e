// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mirror_steps.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "apps/flows/adapters/chained_actions.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/mirror_trial.hpp"
#include "apps/flows/mirrors/start_check.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"
#include "drivers/wire/digest_id.hpp"
#include "expressions/row_expression.hpp"
#include "runtime/config/typed_values.hpp"
#include "steps/chain.hpp"

namespace flexi::apps {

using expressions::MirrorPolicy;
using services::broker::CustomActionOptions;
using services::broker::DestinationOptions;

namespace {

constexpr std::string_view kInitialSteps = "steps:initial", kChangedSteps = "steps:changed";

std::optional<expressions::RowEffects> row_effects_of(const CustomActionOptions& action) {
  if (action.steps.empty()) return std::nullopt;
  const auto any_service = [](const std::string&) { return steps::Environment::Service(); };
  const auto chain = steps::Chain::compile(action.steps, {.service = any_service});
  if (!chain || !chain.value()->names_row()) return std::nullopt;
  return chain.value()->row_effects();
}

bool expression_names_row(const std::string& text) {
  using expressions::Expression;
  if (text.empty()) return false;
  const auto compiled = Expression::compile(text, expressions::Use::value);
  return compiled && expressions::RowExpression(compiled.value()).use().names_row;
}

MirrorTrial::Destination expressions_of(const runtime::NamedAddress& destination, const CustomActionOptions& action) {
  const auto options = DestinationOptions::of(destination, action);
  if (!options) return {};
  return {.when = options.value().when, .shape = options.value().shape};
}

bool can_read_whole_rows(const runtime::NamedAddress& source) {
  const auto from = drivers::Endpoint::parse(source.url);
  if (!from || !from.value().scheme.starts_with("postgres") || from.value().option("changes").empty()) return false;
  const auto chosen = from.value().option("whole_rows");
  return chosen.empty() || runtime::parse_switch(chosen).value_or(true);
}

}  // namespace

std::string address_of_steps(const CustomActionOptions& action) {
  std::string digest;
  for (const auto& text : action.steps) digest = drivers::wire::digest_id({digest, text});
  return std::string(pipeline::kStepsKind) + ":" + digest;
}

MirrorSteps::MirrorSteps(const services::broker::CustomActions& actions, std::string name,
                         const core::Diagnostics& diagnostics)
    : actions_(actions), name_(std::move(name)), action_(actions.at(name_)), effects_(row_effects_of(action_)) {
  policy_.diagnostics = diagnostics;
  policy_.has_whole_rows = names_rows() && has_whole_rows();
  if (effects_) base_ = kInitialSteps;
}

bool MirrorSteps::names_rows() const {
  return effects_ || std::ranges::any_of(action_.to, [this](const auto& destination) {
           const auto texts = expressions_of(destination, action_);
           return leads_to_mirror(destination) &&
                  (expression_names_row(texts.when) || expression_names_row(texts.shape));
         });
}

void MirrorSteps::recall(const core::Journal::Snapshot& stored) {
  std::set<core::RowId> flows;
  for (const auto& flow : stored.flows)
    if (!flow.action.empty() && (flow.action == name_ || flow.action == action_.renamed_from)) flows.insert(flow.id);
  std::string stored_base;
  const auto address = address_of_steps(action_);
  for (const auto& source : stored.sources)
    if (flows.contains(source.flow) && !source.checkpoint.empty()) is_new_ = false;
  for (const auto& cursor : stored.cursors) {
    if (!flows.contains(cursor.flow)) continue;
    if (cursor.counts.accepted > 0) is_new_ = false;
    if (cursor.identity.address == address && !cursor.parked) stored_base = cursor.identity.base;
  }
  if (is_new_ || !effects_) return;
  base_ = stored_base.empty() ? std::string(kChangedSteps) : stored_base;
  policy_.rejects = base_ == kInitialSteps;
  if (stored_base.empty()) policy_.keys = MirrorPolicy::Keys::newly_computed;
  if (stored_base != pipeline::kStepsKind) return;
  policy_.keys = MirrorPolicy::Keys::of_source;
  if (effects_->filters && steps_policy())
    policy_.diagnostics
        .report("steps-need-snapshot"_code,
                "version 0.3.0 began this mirror, and kept the rows that were deleted or left its filter",
                "copy it again with --restart; for a server, see docs/guides/mirror-steps.md");
}

bool MirrorSteps::leads_to_mirror(const runtime::NamedAddress& destination) const {
  const auto next = chained_action(destination.url);
  if (!actions_.contains(next)) return applies_changes(destination);
  auto reached = downstream_actions(actions_, next);
  reached.insert(next);
  return std::ranges::any_of(reached, [this](const auto& name) {
    return std::ranges::any_of(actions_.at(name).to, applies_changes);
  });
}

std::optional<MirrorPolicy> MirrorSteps::steps_policy() const {
  if (!TableRules::of_steps(action_.steps).empty()) return policy_;
  if (std::ranges::none_of(action_.to, std::bind_front(&MirrorSteps::leads_to_mirror, this))) return std::nullopt;
  return policy_;
}

std::optional<MirrorPolicy> MirrorSteps::policy_of(const runtime::NamedAddress& destination) const {
  if (!leads_to_mirror(destination)) return std::nullopt;
  return MirrorPolicy{.has_whole_rows = policy_.has_whole_rows, .diagnostics = policy_.diagnostics};
}

bool MirrorSteps::needs_whole_rows() const {
  auto names = downstream_actions(actions_, name_);
  names.insert(name_);
  for (const auto& name : names) {
    const auto& action = actions_.at(name);
    const auto effects = row_effects_of(action);
    if (effects && effects->needs_whole_rows && !TableRules::of_steps(action.steps).empty()) return true;
    for (const auto& destination : action.to) {
      if (!leads_to_mirror(destination)) continue;
      const auto texts = expressions_of(destination, action);
      if (effects && effects->needs_whole_rows) return true;
      if (expression_names_row(texts.when) || expression_names_row(texts.shape)) return true;
    }
  }
  return false;
}

bool MirrorSteps::has_whole_rows() const {
  std::vector<runtime::NamedAddress> sources;
  for (const auto& [name, action] : actions_)
    if (name == name_ || downstream_actions(actions_, name).contains(name_))
      sources.insert(sources.end(), action.from.begin(), action.from.end());
  return !sources.empty() && std::ranges::all_of(sources, can_read_whole_rows);
}

runtime::NamedAddress MirrorSteps::source_address(runtime::NamedAddress source) const {
  if (!can_read_whole_rows(source) || !needs_whole_rows()) return source;
  if (drivers::Endpoint::parse(source.url).value().option("whole_rows").empty()) source.url += "&whole_rows=yes";
  return source;
}

std::optional<MirrorTrial> MirrorSteps::trial() const {
  if (!steps_policy() || !names_rows()) return std::nullopt;
  MirrorTrial trial{.action = name_, .steps = action_.steps, .policy = policy_, .is_new = is_new_};
  for (const auto& destination : action_.to)
    if (leads_to_mirror(destination)) trial.destinations.push_back(expressions_of(destination, action_));
  return trial;
}

void MirrorSteps::add_check(pipeline::SourceSpec& spec, const std::string& url) const {
  const auto source = std::ranges::find(action_.from, url, &runtime::NamedAddress::url);
  add_start_check(spec, action_, *source, is_new_);
  const auto planned = trial();
  if (!planned) return;
  // A reload with corrected steps restarts a source that they have stopped.
  spec.settings += " " + address_of_steps(action_);
  for (const auto& [when, shape] : planned->destinations) spec.settings += " " + when + " " + shape;
  spec.open = [open = std::move(spec.open), planned, url,
               has_passed = std::make_shared<std::atomic<bool>>()](const std::string& reader)
      -> core::Result<std::unique_ptr<core::Source>> {
    if (*has_passed) return open(reader);
    FLEXI_TRY(check_table_rules(TableRules::of_steps(planned->steps), url));
    const auto problems = planned->run(url);
    if (!problems) return open(reader);  // the source reports why its database is unavailable
    if (planned->is_new && !problems.value().empty()) return core::invalid_argument(problems.value().front());
    for (const auto& problem : problems.value()) planned->policy.diagnostics.report("steps-not-mirrored"_code, problem);
    *has_passed = true;
    return open(reader);
  };
}

}  // namespace flexi::apps
