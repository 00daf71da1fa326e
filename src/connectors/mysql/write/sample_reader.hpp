// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mysql/write/session.hpp"
#include "drivers/changes/row_samples.hpp"

namespace flexi::connectors::mysql {

/// Runs TableWriter::sample_query(). The session outlives it, and has no unfinished write.
drivers::changes::RowSamples::Reader sample_reader(WriteSession& session, const Table& table);

}  // namespace flexi::connectors::mysql
