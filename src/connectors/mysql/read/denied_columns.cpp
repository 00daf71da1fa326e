// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/denied_columns.hpp"

#include <memory>

#include "connectors/mysql/read/scanner.hpp"

namespace flexi::connectors::mysql {

core::Result<std::vector<bool>> find_denied_column(std::span<const drivers::Endpoint> tables,
                                                   const std::string& column) {
  constexpr unsigned kColumnAccessDenied = 1143;
  std::unique_ptr<Connection> connection;
  std::vector<bool> is_denied;
  for (const auto& table : tables) {
    FLEXI_TRY(const auto options, ReadOptions::of(table));
    const auto& address = options.address;
    if (!connection) {
      FLEXI_TRY(connection, address.named(open_read_session(address, [] { return false; })));
    }
    const auto sql = "SELECT " + quoted_name(column) + " FROM " + quoted_name(address.table) + " LIMIT 0";
    const auto selected = address.named(connection->execute(sql));
    if (!selected && connection->is_broken()) return selected.error();
    is_denied.push_back(!selected && connection->error_number() == kColumnAccessDenied);
  }
  return is_denied;
}

}  // namespace flexi::connectors::mysql
