// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// Reads the tables that need a snapshot. One that is altered meanwhile still needs it afterwards.
core::Result<void> read_snapshots(Capture& capture);
/// Reads all tables without locks or the binary log.
core::Result<void> preview_tables(Capture& capture);

}  // namespace flexi::connectors::mysql::changes
