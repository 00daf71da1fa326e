// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/own_types.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "connectors/mysql/write/column_types.hpp"
#include "tables/structure/ddl_tokens.hpp"

namespace flexi::connectors::mysql {

namespace {

std::string_view charset_of_column(const Column& column) {
  const auto name = std::string_view(column.collation).substr(0, column.collation.find('_'));
  return name == "utf8" ? "utf8mb3" : name;
}

bool takes_all_characters(const Column& column) {
  return column.collation.empty() || charset_of_column(column) == "utf8mb4";
}

/// In their order, because that decides the text of a SET.
bool has_members_of(const Column& type, const Column& other) {
  const auto members = tables::ddl_tokens(type.declared, kEngine);
  auto next = members.begin();
  for (const auto& wanted : tables::ddl_tokens(other.declared, kEngine)) {
    if (wanted.kind != tables::DdlToken::Kind::string) continue;
    const auto is_wanted = [&wanted](auto& token) { return token.kind == wanted.kind && token.text == wanted.text; };
    next = std::find_if(next, members.end(), is_wanted);
    if (next == members.end()) return false;
  }
  return true;
}

/// None: it is no TEXT or BLOB.
std::optional<std::uint64_t> most_bytes_of(const Column& column) {
  const auto& name = column.data_type;
  if (!name.ends_with("text") && !name.ends_with("blob")) return std::nullopt;
  if (name.starts_with("tiny")) return 0xff;
  if (name.starts_with("medium")) return 0xff'ffff;
  return name.starts_with("long") ? 0xffff'ffff : 0xffff;
}

bool has_room_for(const Column& type, const Column& other) {
  constexpr std::uint64_t kBytesOfCharacter = 4;
  if (const auto room = most_bytes_of(type)) {
    const std::uint64_t length = other.length > 0 ? other.length : other.declared.size();  // which lists any members
    const auto bytes = other.family == Family::text ? kBytesOfCharacter * length : length;
    return *room >= most_bytes_of(other).value_or(bytes);
  }
  const bool is_same_type = type.data_type == other.data_type || type.data_type == "var" + other.data_type;
  if (type.data_type == "binary") return is_same_type && type.length == other.length;  // it pads its values
  return is_same_type && type.length >= other.length;
}

/// MariaDB and MySQL name some of these differently.
bool is_spatial_column(const Column& column) {
  return column.family == Family::bytes && !column.data_type.ends_with("binary") && !most_bytes_of(column);
}

}  // namespace

Column column_of_type(std::string_view native) {
  constexpr std::string_view kCollate = " COLLATE ";
  const auto split = native.rfind(kCollate);
  auto column = Column::of("", std::string(native.substr(0, split)));
  if (split != native.npos) column.collation = native.substr(split + kCollate.size());
  return column;
}

bool holds_values_of(const Column& type, const Column& other) {
  if (type.family != other.family || type.is_unsigned != other.is_unsigned) return false;
  if (!takes_all_characters(type) && charset_of_column(type) != charset_of_column(other)) return false;
  if (is_spatial_column(type) || is_spatial_column(other)) return is_spatial_column(type) && is_spatial_column(other);
  if (type.data_type == "enum" || type.data_type == "set")
    return type.data_type == other.data_type && has_members_of(type, other);
  switch (type.family) {
    case Family::integer: return type.data_type == other.data_type;
    case Family::decimal:
    case Family::float32:
    case Family::float64: return type.length == other.length && type.scale == other.scale;
    default: return has_room_for(type, other);
  }
}

bool has_general_type(const Column& column, const tables::NearestType& nearest, std::size_t key_size) {
  if (column.family == Family::decimal) return !column.is_unsigned;
  const auto general = Column::of("", mysql_type(stored_type(nearest), key_size));
  return takes_all_characters(column) && holds_values_of(column, general);
}

}  // namespace flexi::connectors::mysql
