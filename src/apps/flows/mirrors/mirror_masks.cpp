// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mirror_masks.hpp"

#include <utility>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rules.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/write/masked_columns.hpp"

namespace flexi::apps {

void announce_masks(pipeline::FlowSpec& flow, const services::broker::CustomActionOptions& action) {
  tables::MaskedColumns masked;
  const MaskRules rules(action.steps);
  for (const auto& [table, use] : TableRules::of_steps(action.steps).uses()) {
    const auto decisions = rules.decisions({.table = table});
    // A pattern that accepts columns leaves their types.
    for (const auto& name : use.masked)
      if (!tables::is_column_pattern(name) || decisions.hides(name)) masked[table].insert(name);
  }
  for (auto& destination : flow.destinations) {
    auto* mirror = dynamic_cast<tables::MaskedDestination*>(destination.ordered.get());
    if (!mirror) continue;
    mirror->expect_masks(masked);
    if (!destination.reopen) continue;
    destination.reopen = [reopen = std::move(destination.reopen), masked] {
      auto opened = reopen();
      if (opened) dynamic_cast<tables::MaskedDestination&>(*opened.value()).expect_masks(masked);
      return opened;
    };
  }
}

}  // namespace flexi::apps
