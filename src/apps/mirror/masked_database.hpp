// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "apps/flows/mirrors/table_rules.hpp"
#include "core/diagnostics.hpp"
#include "tables/masks/inheritance.hpp"

namespace flexi::apps {

/// The source as its mirror should be. A column whose mask cannot be repeated is left out, and reported.
core::Result<std::unique_ptr<tables::Database>> with_table_rules(std::unique_ptr<tables::Database> source,
                                                                 const TableRules& rules, tables::Ancestors ancestors,
                                                                 const core::Diagnostics& diagnostics);

}  // namespace flexi::apps
