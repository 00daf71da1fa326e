// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells a mirror what foreign keys have done after a logged change.
//
// Invariant: each table that the change can reach is either in a tables::CascadePlan, or marked for a new snapshot.
// It is in the plan only if the mirror has the rows and values that the source had at that moment.

#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// After the event of a deleted or updated row. Requires Options::mirror_differences.
/// @return as Intake::add()
bool add_cascades(Capture& capture, const RowLayout& layout, const RowEvent& event, const binlog::Gtid& transaction);

}  // namespace flexi::connectors::mysql::changes
