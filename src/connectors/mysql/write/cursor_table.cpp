// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/cursor_table.hpp"

#include <cstdlib>

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// @return whether the token is stored
Result<bool> check_fence(WriteSession& session, const std::string& writer, std::optional<std::int64_t> token) {
  if (!token) return true;
  FLEXI_TRY(const auto highest, load_cursor(session, writer + "/fence"));
  if (highest.last_offset > *token) return core::unavailable("another process now owns this destination");
  return highest.last_offset == *token;
}

}  // namespace

Result<void> lock_writer(WriteSession& session, const std::string& writer, std::optional<std::int64_t> token) {
  FLEXI_TRY(const auto lock,
            session.query("SELECT get_lock(" + literal(writer) + ", 0), is_used_lock(" + literal(writer) + ")"));
  if (lock.at(0)[0] != "1") {
    FLEXI_TRY(check_fence(session, writer, token));
    const auto& holder = lock.at(0)[1];
    (void)session.execute("KILL " + holder);  // fails if it has just ended
    FLEXI_TRY(const auto again, session.query("SELECT get_lock(" + literal(writer) + ", 3)"));
    if (again.at(0)[0] != "1")
      return core::unavailable("waiting for the end of connection " + holder +
                               ", which was writing for this destination");
  }
  FLEXI_TRY(const bool is_stored, check_fence(session, writer, token));
  return is_stored ? core::ok() : save_cursor(session, writer + "/fence", {.last_offset = token.value_or(0)});
}

Result<tables::WriterCursor> load_cursor(WriteSession& session, const std::string& writer) {
  const std::string create = "CREATE TABLE IF NOT EXISTS flexiconnect_cursors (writer varbinary(255) PRIMARY KEY, "
                             "last_offset bigint NOT NULL, accepted_until bigint NOT NULL) ENGINE = InnoDB";
  auto rows =
      session.query("SELECT last_offset, accepted_until FROM flexiconnect_cursors WHERE writer = " + literal(writer));
  if (!rows && rows.error().kind == core::ErrorKind::not_found) rows = session.query(create);
  if (!rows && rows.error().kind == core::ErrorKind::permission_denied)
    return core::permission_denied(
        "the user may not keep its position in flexiconnect_cursors. To fix it, with the user's name for USER: " +
        create + "; GRANT SELECT, INSERT, UPDATE ON flexiconnect_cursors TO USER");
  if (!rows) return rows.error();
  if (rows.value().empty()) return tables::WriterCursor();
  const auto& row = rows.value().front();
  return tables::WriterCursor{.last_offset = std::strtoll(row[0].c_str(), nullptr, 10),
                              .accepted_until = std::strtoll(row[1].c_str(), nullptr, 10)};
}

Result<void> save_cursor(WriteSession& session, const std::string& writer, const tables::WriterCursor& cursor) {
  const auto values = "last_offset = " + std::to_string(cursor.last_offset) +
                      ", accepted_until = " + std::to_string(cursor.accepted_until);
  return session.execute("INSERT INTO flexiconnect_cursors SET writer = " + literal(writer) + ", " + values +
                         " ON DUPLICATE KEY UPDATE " + values);
}

}  // namespace flexi::connectors::mysql
