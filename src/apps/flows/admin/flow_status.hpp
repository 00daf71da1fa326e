// SPDX-License-Identifier: Apache-2.0
#pragma once

// The pipeline's status as the API shows it (schemas/openapi.yaml).

#include <cstdint>
#include <string>

#include "pipeline/status.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

void write_source_fields(runtime::JsonWriter& json, const pipeline::SourceStatus& source);
void write_destination_fields(runtime::JsonWriter& json, const pipeline::DestinationStatus& row);
/// False for a former destination that holds no messages.
bool is_shown(const pipeline::DestinationStatus& row);

std::string sources_json(const pipeline::Status& status);
std::string destinations_json(const pipeline::Status& status);
/// @param own for a process without a pipeline, such as a listener
std::string diagnostics_json(const pipeline::Status& status, const runtime::DiagnosticLog& own);
std::string processes_json(const pipeline::Status& status);
std::string quotas_json(const pipeline::Status& status, std::int64_t max_messages, std::int64_t max_bytes);

/// What the journal adds to the figures of the queue. A message counts once for each destination.
struct JournalTotals {
  std::int64_t depth = 0, dead_letters = 0, bytes = 0;
};
JournalTotals journal_totals(const pipeline::Status& status);

}  // namespace flexi::apps
