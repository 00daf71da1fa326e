// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/registry.hpp"

namespace flexi::connectors::mysql {

using core::Result;
using tables::RegistryEntry;

Result<RegistryEntry> load_entry(WriteSession& session, const std::string& table) {
  const auto rows =
      session.query("SELECT owner, other_writer, definition, renaming_from FROM flexiconnect_tables WHERE name = " +
                    literal(table));
  if (!rows && rows.error().kind != core::ErrorKind::not_found) return rows.error();
  if (!rows || rows.value().empty()) return RegistryEntry();
  const auto& row = rows.value().front();
  FLEXI_TRY(auto definition, tables::Schema::parse(row[2]));
  return RegistryEntry{.ownership = {.owner = row[0], .other_writer = row[1]},
                       .definition = std::move(definition),
                       .renaming_from = row[3]};
}

Result<void> save_entry(WriteSession& session, const std::string& table, const RegistryEntry& entry) {
  const auto& [ownership, definition, renaming_from] = entry;
  FLEXI_TRY(session.run_ddl(
      "CREATE TABLE IF NOT EXISTS flexiconnect_tables (name varchar(191) PRIMARY KEY, owner text, other_writer text, "
      "definition longtext, renaming_from longtext) ENGINE = InnoDB COLLATE = utf8mb4_bin"));
  return session.execute("REPLACE INTO flexiconnect_tables VALUES (" + literal(table) + ", " +
                         literal(ownership.owner) + ", " + literal(ownership.other_writer) + ", " +
                         literal(definition.str()) + ", " + literal(renaming_from) + ")");
}

Result<void> register_other_writer(WriteSession& session, const std::string& table, std::string_view label) {
  auto done = session.execute("UPDATE flexiconnect_tables SET other_writer = " + literal(label) +
                              " WHERE other_writer = '' AND name = " + literal(table));
  if (!done &&
      (done.error().kind == core::ErrorKind::not_found || done.error().kind == core::ErrorKind::permission_denied))
    return core::ok();
  return done;
}

Result<void> lock_definition(WriteSession& session, const std::string& table) {
  FLEXI_TRY(const auto lock,
            session.query("SELECT get_lock(concat('flexiconnect table ', crc32(DATABASE()), ' ', crc32(" +
                          literal(table) + ")), 3)"));
  if (lock.at(0)[0] != "1") return core::unavailable("another flow is altering the table " + table);
  return core::ok();
}

}  // namespace flexi::connectors::mysql
