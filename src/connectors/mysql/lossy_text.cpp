// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/lossy_text.hpp"

namespace flexi::connectors::mysql {

std::string select_lossy_column(std::span<const Column> columns) {
  std::string cases;
  for (const auto& column : columns) {
    const auto& charset = column.charset;
    if (charset.empty() || charset.starts_with("utf") || charset == "ucs2" || charset == "latin1" ||
        charset == "binary")
      continue;
    cases += " WHEN INSTR(CAST(CONVERT(REPLACE(" + quoted_name(column.name) +
             ", '?', '') USING utf8mb4) AS BINARY), '?') THEN " + literal(column.name);
  }
  return cases.empty() ? "" : ", CASE" + cases + " END";
}

core::Result<std::string> select_lossy_column(Connection& connection, const std::string& from) {
  FLEXI_TRY(connection.execute("SET character_set_results = NULL"));
  const auto found = connection.columns_of("SELECT * FROM " + from);
  FLEXI_TRY(connection.execute("SET character_set_results = utf8mb4"));
  if (!found) return std::string();  // such as SHOW, which cannot be a derived table
  FLEXI_TRY(const auto collations,
            connection.query("SELECT id, character_set_name FROM information_schema.collations"));
  std::vector<Column> columns;
  for (const auto& column : found.value())
    for (const auto id = std::to_string(column.collation_id); const auto& collation : collations)
      if (collation[0] == id) columns.push_back({.name = column.name, .charset = collation[1]});
  return select_lossy_column(columns);
}

core::Diagnostic lossy_text(const std::string& table, std::string_view column) {
  return {
      "text-not-unicode"_code,
      "the column " + quoted_name(column) +
          " has characters that the server cannot convert to Unicode. They become question marks, which can make keys "
          "equal",
      "correct its values or its character set", table};
}

}  // namespace flexi::connectors::mysql
