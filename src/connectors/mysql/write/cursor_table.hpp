// SPDX-License-Identifier: Apache-2.0
#pragma once

// Format: `flexiconnect_cursors` has writer, last_offset, and accepted_until in Unix microseconds.

#include <string>

#include "connectors/mysql/write/session.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::connectors::mysql {

/// Creates the table if it is missing, which commits.
core::Result<tables::WriterCursors> load_cursors(WriteSession& session, const std::string& prefix);
core::Result<void> save_cursor(WriteSession& session, const std::string& writer, const tables::WriterCursor& cursor);

}  // namespace flexi::connectors::mysql
