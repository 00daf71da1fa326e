// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/sample_reader.hpp"

#include "connectors/sqlite/row_format.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::sqlite {

drivers::changes::RowSamples::Reader sample_reader(Session& session, const Table& table) {
  using Digest = std::optional<std::uint64_t>;
  std::uint64_t definition = 0;
  for (const auto& column : table.columns)
    definition = runtime::murmur64(column.name + " " + column.declared, definition);
  const auto read = [&session](const std::string& query) -> core::Result<Digest> {
    auto rows = session.prepare(query);
    if (!rows && rows.error().kind == core::ErrorKind::not_found) return Digest();  // an infinite key has no literal
    if (!rows) return rows.error();
    FLEXI_TRY(const bool has_row, rows.value().step());
    return Digest(has_row ? row_hash(rows.value().row()) : 0);
  };
  return {.definition = definition, .read = read};
}

}  // namespace flexi::connectors::sqlite
