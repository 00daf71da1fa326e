// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a delivery holds the named lock of its writer, and has checked its token under it. It ends a session that
// has the lock, because a
//   frozen process or a half-closed connection would keep it, and the locks of its rows, for ever.
// Format: `flexiconnect_cursors` has writer (Delivery::writer), last_offset, and accepted_until in Unix microseconds.
// The row "WRITER/fence" has a
//   cluster's token as its offset.

#include <cstdint>
#include <optional>
#include <string>

#include "connectors/mysql/write/session.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::connectors::mysql {

core::Result<void> lock_writer(WriteSession& session, const std::string& writer, std::optional<std::int64_t> token);
/// Creates the table if it is missing, which commits.
core::Result<tables::WriterCursor> load_cursor(WriteSession& session, const std::string& writer);
core::Result<void> save_cursor(WriteSession& session, const std::string& writer, const tables::WriterCursor& cursor);

}  // namespace flexi::connectors::mysql
