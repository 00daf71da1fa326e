// SPDX-License-Identifier: Apache-2.0
#pragma once

// What only the owner of an endpoint knows, such as why it is failing, reaches the other processes in NodeRow::report.
//
// Format, in the primitives of core/bytes.hpp: the sources, then the destinations, each as a count and one string per
// row. A row lists the fields in the order of visit_fields(); a later release may append some. Then follows
// Status::outage, and the rows of Status::diagnostics.

#include "core/shared_journal.hpp"
#include "pipeline/status.hpp"

namespace flexi::pipeline {

/// Adds one reader to the row with its label, or as a new row.
void merge_source(std::vector<SourceStatus>& rows, SourceStatus other);
/// Adds the same destination in other parts of its action.
void merge_part(DestinationStatus& row, const DestinationStatus& other);

/// @param local the status of this process's own tasks
std::string encode_report(const Status& local);
/// Adds the other processes and their tasks to `local`. The readers of one source become one row.
void merge_reports(Status& local, const core::Members& members, const core::NodeRow& self);

}  // namespace flexi::pipeline
