// SPDX-License-Identifier: Apache-2.0
// The first line is the option `types`, and each further line a record. Each accepted value must fit its column's final
// type. DuckDB is not loaded. What follows the first line is also read as an Arrow schema and as a page header.
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <vector>

#include "formats/parquet/arrow_schema.hpp"
#include "formats/parquet/group_encoder.hpp"
#include "formats/parquet/page_checksums.hpp"
#include "formats/parquet/parquet.hpp"
#include "formats/parquet/values.hpp"
#include "formats/table_layout.hpp"
#include "runtime/text/json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::formats;
  using namespace flexi::formats::parquet;
  std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto fixed =
      flexi::rows::parse_storable_fields(input.substr(0, input.find('\n'))).value_or(std::vector<DataType>());
  auto scaled = fixed;
  scale_durations(scaled, input.substr(input.find('\n') + 1));
  PageHeader::parse(input.substr(input.find('\n') + 1));
  // An even size fixes the types, and an odd one inherits them.
  TableLayout layout(size % 2 == 0 ? LayoutRules{.fixed = fixed} : LayoutRules{.inherited = fixed});
  const auto read = [input](std::uint64_t offset, std::size_t count) {
    return std::string(input.substr(offset, count));
  };
  if (!read_schema({.bytes = size, .read = read})) std::abort();
  std::vector<flexi::rows::Row> accepted;
  GroupEncoder with_other_types(std::make_shared<std::vector<DataType>>(fixed), 0);
  std::vector<Field> row;
  while (input.contains('\n')) {
    input.remove_prefix(input.find('\n') + 1);
    const auto line = input.substr(0, input.find('\n'));
    const flexi::rows::Row record{.value = line, .is_csv_row = line.starts_with(' ')};
    if (!layout.add(record, row)) continue;
    if (!flexi::runtime::is_json(line)) std::abort();
    accepted.push_back(record);
    with_other_types.add(row);
  }
  const auto types = layout.types();
  GroupEncoder group(std::make_shared<std::vector<DataType>>(types), accepted.size());
  for (const auto& record : accepted) {
    if (!layout.add(record, row)) std::abort();
    group.add(row);
    for (const auto& field : row) {
      const auto& type = types[field.column];
      const auto value = stored_value(field, type.kind);
      const auto* token = field.nested ? field.nested : &value;
      if (type.kind == Kind::text && !field.nested) continue;  // it takes every scalar as it is written
      if (!fits(type, *token, field.column < fixed.size() ? Conversion::requested : Conversion::exact)) std::abort();
    }
  }
  if (std::string pages; !group.finish(Codec::none, pages)) std::abort();
  return 0;
}
