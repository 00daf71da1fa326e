// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/lossy_text.hpp"

namespace flexi::connectors::mysql {

std::string select_lossy_column(std::span<const Column> columns) {
  std::string cases;
  for (const auto& column : columns) {
    const auto& charset = column.charset;
    if (charset.empty() || charset.starts_with("utf") || charset == "ucs2" || charset == "latin1" || charset == "binary") continue;
    cases += " WHEN INSTR(CAST(CONVERT(REPLACE(" + quoted_name(column.name) + ", '?', '') USING utf8mb4) AS BINARY), '?') THEN " + literal(column.name);
  }
  return cases.empty() ? "" : ", CASE" + cases + " END";
}

std::string lossy_text_warning(const std::string& table, std::string_view column) {
  return table + ": the column " + quoted_name(column) +
         " has characters that the server cannot convert to Unicode. They become question marks, which can make keys equal: correct its values or its "
         "character set";
}

}  // namespace flexi::connectors::mysql
