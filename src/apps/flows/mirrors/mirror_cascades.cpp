// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mirror_cascades.hpp"

#include <algorithm>
#include <utility>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rules.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "tables/cascade_event.hpp"

namespace flexi::apps {

namespace {

bool takes_cascades(const pipeline::DestinationSpec& destination) {
  if (destination.steps) return true;
  const auto* mirror = dynamic_cast<const tables::CascadeDestination*>(destination.ordered.get());
  return mirror && mirror->applies_cascades() && !destination.shape;
}

bool fires_all_triggers(const runtime::NamedAddress& destination) {
  const auto endpoint = drivers::Endpoint::parse(destination.url);
  return endpoint && endpoint.value().option("triggers") == "all";
}

}  // namespace

void enable_mirror_cascades(pipeline::FlowSpec& flow, const services::broker::CustomActionOptions& action) {
  if (flow.sources.size() != 1 || !std::ranges::all_of(flow.destinations, takes_cascades)) return;
  const auto rules = TableRules::of_steps(action.steps);
  if (rules.steps().size() != action.steps.size() || std::ranges::any_of(action.to, fires_all_triggers)) return;
  if (MaskRules(action.steps).has_patterns()) return;  // the source must know each masked column
  tables::CascadeSource::Differences differences;
  for (const auto& [table, use] : rules.uses())
    differences[table] = {.masked_columns = use.masked, .named_columns = use.named, .lacks_rows = use.filters};
  if (differences.contains(steps::kEveryTable)) {
    const auto common = differences.at(steps::kEveryTable).masked_columns;
    for (auto& [table, difference] : differences) {
      difference.masked_columns.insert(common.begin(), common.end());
      difference.named_columns.insert(common.begin(), common.end());
    }
  }
  auto& spec = flow.sources.front();
  spec.settings += " with cascades";
  spec.open = [open = std::move(spec.open), differences](const std::string& reader) {
    auto opened = open(reader);
    auto* source = opened ? dynamic_cast<tables::CascadeSource*>(opened.value().get()) : nullptr;
    if (source) source->send_cascades(differences);
    return opened;
  };
}

}  // namespace flexi::apps
