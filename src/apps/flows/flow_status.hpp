// SPDX-License-Identifier: Apache-2.0
#pragma once

// The pipeline's status as the API shows it (schemas/openapi.yaml).

#include <cstdint>
#include <string>

#include "pipeline/status.hpp"

namespace flexi::apps {

std::string sources_json(const pipeline::Status& status);
/// Omits former destinations that hold no messages.
std::string destinations_json(const pipeline::Status& status);
std::string quotas_json(const pipeline::Status& status, std::int64_t max_messages, std::int64_t max_bytes);

/// What the journal adds to the figures of the queue. A message counts once for each destination.
struct JournalTotals {
  std::int64_t depth = 0, dead_letters = 0, bytes = 0;
};
JournalTotals journal_totals(const pipeline::Status& status);

}  // namespace flexi::apps
