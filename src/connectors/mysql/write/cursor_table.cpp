// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/cursor_table.hpp"

#include <cstdlib>

namespace flexi::connectors::mysql {

using core::Result;

Result<tables::WriterCursors> load_cursors(WriteSession& session, const std::string& prefix) {
  const std::string create = "CREATE TABLE IF NOT EXISTS flexiconnect_cursors (writer varbinary(255) PRIMARY KEY, "
                             "last_offset bigint NOT NULL, accepted_until bigint NOT NULL) ENGINE = InnoDB";
  FLEXI_TRY(session.finish_write());  // or its error would pass for that of the query
  auto rows =
      session.query("SELECT writer, last_offset, accepted_until FROM flexiconnect_cursors WHERE writer BETWEEN " +
                    literal(prefix) + " AND " + literal(prefix + "~"));
  if (!rows && rows.error().kind == core::ErrorKind::not_found) rows = session.query(create);
  if (!rows && rows.error().kind == core::ErrorKind::permission_denied)
    return core::permission_denied(
        "the user may not keep its position in flexiconnect_cursors. To fix it, with the user's name for USER: " +
        create + "; GRANT SELECT, INSERT, UPDATE ON flexiconnect_cursors TO USER");
  if (!rows) return rows.error();
  tables::WriterCursors cursors;
  for (const auto& row : rows.value())
    cursors[row[0]] = {.last_offset = std::strtoll(row[1].c_str(), nullptr, 10),
                       .accepted_until = std::strtoll(row[2].c_str(), nullptr, 10)};
  return cursors;
}

Result<void> save_cursor(WriteSession& session, const std::string& writer, const tables::WriterCursor& cursor) {
  const auto values = "last_offset = " + std::to_string(cursor.last_offset) +
                      ", accepted_until = " + std::to_string(cursor.accepted_until);
  return session.defer("INSERT INTO flexiconnect_cursors SET writer = " + literal(writer) + ", " + values +
                       " ON DUPLICATE KEY UPDATE " + values);
}

}  // namespace flexi::connectors::mysql
