// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/sqlite/table.hpp"
#include "drivers/changes/row_samples.hpp"

namespace flexi::connectors::sqlite {

/// Runs TableWriter::sample_query(). The session outlives it.
drivers::changes::RowSamples::Reader sample_reader(Session& session, const Table& table);

}  // namespace flexi::connectors::sqlite
