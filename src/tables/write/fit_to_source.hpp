// SPDX-License-Identifier: Apache-2.0
#pragma once

// `create=yes` for mirrors. A flow that does not own its table only adds columns.
//
// Recovery: where DDL commits, each step commits by itself, and can be repeated.

#include <string>
#include <string_view>

#include "drivers/changes/divergence_detector.hpp"
#include "tables/control_event.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Applies a `snapshot` or `alter` event to a mirror's table.
core::Result<void> fit_table_to_source(TableStore& store, const WriteOptions& options, const std::string& table,
                                       const ControlEvent& event, std::string_view action,
                                       const drivers::changes::DivergenceDetector& divergence);

}  // namespace flexi::tables
