// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/sample_reader.hpp"

#include "runtime/text/murmur.hpp"

namespace flexi::connectors::mysql {

drivers::changes::RowSamples::Reader sample_reader(WriteSession& session, const Table& table) {
  using Digest = std::optional<std::uint64_t>;
  std::uint64_t definition = 0;
  for (const auto& column : table.columns)
    definition = runtime::murmur64(column.name + " " + column.declared + " " + column.collation, definition);
  const auto read = [&session](const std::string& query) -> core::Result<Digest> {
    const auto rows = session.query(query);
    if (!rows && rows.error().kind == core::ErrorKind::permission_denied) return Digest();
    if (!rows) return rows.error();
    std::uint64_t digest = 0;
    for (const auto& row : rows.value())
      for (const auto& cell : row) digest = runtime::murmur64(cell, digest + 1);
    return Digest(digest);
  };
  return {.definition = definition, .read = read};
}

}  // namespace flexi::connectors::mysql
