// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "connectors/mysql/write/exact_values.hpp"
#include "runtime/text/cell_values.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::mysql;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  fits_binary_json(text);
  for (const auto* type : {"date", "time(2)", "datetime(6)"}) {
    std::string sql;
    if (!append_time(sql, text, Column::of("", type), true)) continue;
    if (std::ranges::count(sql, '\'') != 2 || sql.find_first_not_of("'-:. 0123456789") != sql.npos) std::abort();
  }
  if (!flexi::runtime::is_json_number(text)) return 0;
  for (const auto* type : {"int", "decimal(9,3)", "float(7,2)", "double"}) {
    std::string sql;
    if (append_number(sql, text, Column::of("", type), false) && sql.find_first_not_of("+-.e0123456789") != sql.npos)
      std::abort();
  }
  return 0;
}
