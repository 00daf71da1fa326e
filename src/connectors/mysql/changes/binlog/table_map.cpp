// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/table_map.hpp"

#include <algorithm>
#include <optional>

#include "connectors/mysql/changes/binlog/value_text.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

using LoggedType = LoggedColumn::Type;

TableName read_table_name(WireReader& in) {
  TableName name;
  for (auto* part : {&name.database, &name.table}) {
    *part = in.bytes(in.little(1));
    in.bytes(1);
  }
  return name;
}

/// CHAR, ENUM and SET share a type code. The first byte has the real one, and two inverted bits of the length.
LoggedColumn read_fixed_string(WireReader& metadata) {
  constexpr unsigned kEnum = 247, kSet = 248;
  const auto code = metadata.little(1), size = metadata.little(1) | (~code & 0x30) << 4;
  if (code == kEnum || code == kSet)
    return {.type = code == kEnum ? LoggedType::enumeration : LoggedType::set, .size = size};
  return {.type = LoggedType::string, .size = size > 255 ? 2U : 1U, .padded_size = size};
}

/// @param code of enum_field_types. The size is 0 if the type is unknown or invalid
LoggedColumn read_column(unsigned char code, WireReader& metadata) {
  using enum LoggedColumn::Type;
  const auto temporal = [&metadata](LoggedType type, std::size_t size) {
    const auto scale = metadata.little(1);
    return LoggedColumn{.type = type, .size = scale > 6 ? 0 : size + (scale + 1) / 2, .scale = scale};
  };
  switch (code) {
    case 1: return {.size = 1};
    case 2: return {.size = 2};
    case 9: return {.size = 3};
    case 3: return {.size = 4};
    case 8: return {.size = 8};
    case 4:
    case 5: return {.type = real, .size = metadata.little(1)};
    case 10: return {.type = date, .size = 3};
    case 13: return {.type = year, .size = 1};
    case 15:
    case 141: return {.type = string, .size = metadata.little(2) > 255 ? 2U : 1U, .is_compressed = code == 141};
    case 16: {
      const auto further_bits = metadata.little(1);
      return {.type = bit, .size = metadata.little(1) + (further_bits > 0 ? 1 : 0)};
    }
    case 17: return temporal(timestamp, 4);
    case 18: return temporal(datetime, 5);
    case 19: return temporal(time, 3);
    case 245: return {.type = json, .size = metadata.little(1)};
    case 246: {
      const auto precision = metadata.little(1), scale = metadata.little(1);
      return {.type = decimal, .size = decimal_size(precision, scale), .precision = precision, .scale = scale};
    }
    case 140:
    case 252: return {.type = string, .size = metadata.little(1), .is_compressed = code == 140};
    case 254: return read_fixed_string(metadata);
    case 255: return {.type = geometry, .size = metadata.little(1)};
    default: return {};
  }
}

enum MetadataField {
  signedness = 1,
  default_charset = 2,
  column_charset = 3,
  column_name = 4,
  set_labels = 5,
  enum_labels = 6,
  default_label_charset = 10,
  column_label_charset = 11,
};

bool is_described_by(std::uint64_t field, LoggedType type, Flavor flavor) {
  switch (field) {
    case signedness: return type <= LoggedType::year;
    case default_charset:
    case column_charset:
      return type == LoggedType::string || (type == LoggedType::geometry && flavor == Flavor::mariadb);
    case column_name: return true;
    case set_labels: return type == LoggedType::set;
    case enum_labels: return type == LoggedType::enumeration;
    case default_label_charset:
    case column_label_charset: return type == LoggedType::set || type == LoggedType::enumeration;
    default: return false;
  }
}

bool read_metadata(std::uint64_t field, WireReader in, const std::vector<LoggedColumn*>& columns) {
  const bool has_default = field == default_charset || field == default_label_charset;
  auto shared = has_default ? in.packed() : 0;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    auto& column = *columns[i];
    if (field == signedness) {
      shared = i % 8 == 0 ? in.little(1) : shared << 1;
      column.is_unsigned = (shared & 0x80) != 0;
    } else if (field == column_name) {
      column.name = in.bytes(in.packed());
    } else if (field == set_labels || field == enum_labels) {
      for (auto count = in.packed(); count > 0 && !in.failed(); --count)
        column.labels.emplace_back(in.bytes(in.packed()));
    } else {
      column.collation = has_default ? shared : in.packed();
    }
  }
  while (has_default && in.remaining() > 0) {
    const auto index = in.packed();
    if (index >= columns.size()) return false;
    columns[index]->collation = in.packed();
  }
  return !in.failed() && in.remaining() == 0;
}

}  // namespace

TableName TableMap::name_in(std::string_view body) {
  WireReader in(body);
  return read_table_name(in);
}

core::Result<TableMap> TableMap::parse(std::string_view body, Flavor flavor) {
  constexpr std::size_t kMaxColumns = 4096;
  WireReader in(body);
  const auto name = read_table_name(in);
  const auto types = in.bytes(in.packed());
  WireReader metadata(in.bytes(in.packed()));
  in.bytes((types.size() + 7) / 8);  // which may be NULL
  if (types.empty() || types.size() > kMaxColumns) return damaged("table map");
  TableMap map;
  for (const char code : types)
    if (map.columns.emplace_back(read_column(static_cast<unsigned char>(code), metadata)).size == 0)
      return core::invalid_argument("column " + std::to_string(map.columns.size()) + " of " + name.table +
                                    " has a type that cannot be read from the binary log. If it is a time in the "
                                    "format of MySQL 5.5, run ALTER TABLE " +
                                    name.table + " FORCE, and reset that table; otherwise exclude it");
  while (in.remaining() > 0) {
    const auto field = in.little(1);
    const WireReader content(in.bytes(in.packed()));
    std::vector<LoggedColumn*> columns;
    for (auto& column : map.columns)
      if (is_described_by(field, column.type, flavor)) columns.push_back(&column);
    if (!columns.empty() && !read_metadata(field, content, columns)) return damaged("table map of " + name.table);
  }
  if (in.failed() || metadata.failed()) return damaged("table map of " + name.table);
  return map;
}

}  // namespace flexi::connectors::mysql::binlog
