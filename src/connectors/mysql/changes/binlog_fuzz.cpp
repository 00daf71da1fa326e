// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/binary_json.hpp"
#include "connectors/mysql/changes/binlog/row_reader.hpp"
#include "connectors/mysql/changes/binlog/statement.hpp"
#include "connectors/mysql/changes/binlog/value_text.hpp"

namespace {

using namespace flexi::connectors::mysql::binlog;

flexi::core::Result<void> decode_content(const Event& event, Flavor flavor, TableMap& map) {
  if (event.kind == Event::Kind::statement) Statement::parse(event.body, event.database, event.sql_mode);
  if (event.kind == Event::Kind::table_map) {
    FLEXI_TRY(map, TableMap::parse(event.body, flavor));
  }
  RowImage row;
  std::string text;
  for (RowReader rows(map, event);;) {
    if (const auto has_row = rows.next(row, row); !has_row || !has_row.value()) return flexi::core::ok();
    for (std::size_t i = 0; i < row.size(); ++i) append_value_text(text.erase(), map.columns[i], row[i].value_or(""));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  std::string text;
  append_binary_json(text, input);
  Statement::parse(input, "shop", 0);
  if (const auto set = GtidSet::parse(input)) text = set->encode() + set->str();
  for (const auto flavor : {Flavor::mysql, Flavor::mariadb}) {
    TableMap map;
    EventDecoder decoder([&](const Event& event) { return decode_content(event, flavor, map); });
    for (WireReader events(input); events.remaining() > 0;) {
      auto header = events;
      header.bytes(9);
      if (!decoder.decode(events.bytes(header.little(4)))) break;
    }
  }
  return 0;
}
