// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/mirror.hpp"
#include "drivers/changes/row_samples.hpp"

namespace flexi::connectors::postgres {

enum class SampleKind { row, count };

/// Runs sample_query(), or RowSamples::count_query(). The arguments outlive it.
drivers::changes::RowSamples::Reader sample_reader(pg::BlockingConnection& connection, const Mirror& mirror,
                                                   SampleKind kind, std::chrono::milliseconds timeout);

}  // namespace flexi::connectors::postgres
