// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stops a mirror's steps at the first event in which a column that they name may have another name.
//
// Invariant: the checkpoint has the latest columns of each table of which the steps name a column. Only the first input
// of a call changes it, so inputs that the steps have not finished can be checked again. It outlasts changed steps.
// Format: one line of tables::Schema::str() for each table, with its name and its columns' names and numbers.
// With table steps, the line {} records that the first snapshot is complete.

#include "pipeline/spec.hpp"
#include "steps/chain.hpp"

namespace flexi::apps {

/// Null if the steps name no column.
pipeline::DestinationSpec::InputCheck make_rename_guard(const steps::Chain& chain);

}  // namespace flexi::apps
