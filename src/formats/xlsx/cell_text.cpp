// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/cell_text.hpp"

#include "runtime/text/json_scanner.hpp"

namespace flexi::formats::xlsx {

namespace {

constexpr std::string_view kEscapeDigits = "0123456789ABCDEFabcdef";
constexpr std::size_t kEscapeBytes = 7;

/// Without its last underscore, which the escape of the next character may supply.
bool begins_like_escape(std::string_view text) {
  return text.size() >= kEscapeBytes && text.starts_with("_x") &&
         text.substr(2, 4).find_first_not_of(kEscapeDigits) == text.npos;
}

}  // namespace

void unescape_text(std::string& text) {
  if (!text.contains("_x")) return;
  std::string plain, units;
  for (std::string_view rest = text; !rest.empty();) {
    // JSON's escapes are UTF-16 code units too.
    for (units.clear(); begins_like_escape(rest) && rest[kEscapeBytes - 1] == '_'; rest.remove_prefix(kEscapeBytes))
      units.append("\\u").append(rest.substr(2, 4));
    runtime::append_unescaped(plain, units);
    if (!units.empty()) continue;
    plain += rest.front();
    rest.remove_prefix(1);
  }
  text = std::move(plain);
}

std::string escaped_text(std::string_view text) {
  std::string escaped;
  for (; !text.empty(); text.remove_prefix(1)) {
    const auto byte = static_cast<unsigned char>(text.front());
    if ((byte < ' ' && byte != '\t' && byte != '\n') || (byte == '_' && begins_like_escape(text))) {
      escaped += {'_', 'x', '0', '0', kEscapeDigits[byte / 16], kEscapeDigits[byte % 16], '_'};
    } else if (byte == 0xEF && (text.starts_with("\xEF\xBF\xBE") || text.starts_with("\xEF\xBF\xBF"))) {
      escaped += text[2] == '\xBE' ? "_xFFFE_" : "_xFFFF_";
      text.remove_prefix(2);
    } else {
      escaped += text.front();
    }
  }
  return escaped;
}

std::string cell_name(std::size_t column, std::size_t row) {
  auto name = std::to_string(row);
  for (++column; column > 0; column = (column - 1) / 26) name.insert(0, 1, static_cast<char>('A' + (column - 1) % 26));
  return name;
}

std::optional<CellRange> CellRange::parse(std::string_view text) {
  const auto parse_corner = [](std::string_view name, std::uint32_t& column, std::uint32_t& row) {
    for (const char c : name) {
      if (c >= '0' && c <= '9') row = row * 10 + static_cast<std::uint32_t>(c - '0');
      else if (c >= 'A') column = column * 26 + static_cast<std::uint32_t>(c % 32);
      if (column > kMaxSheetColumns || row > kMaxSheetRows) return false;
    }
    if (column == 0 || row == 0) return false;
    --column;
    return true;
  };
  CellRange range;
  const auto colon = text.find(':');
  if (!parse_corner(text.substr(0, colon), range.first_column, range.first_row)) return std::nullopt;
  if (!parse_corner(text.substr(colon + 1), range.last_column, range.last_row)) return std::nullopt;
  if (range.first_row > range.last_row || range.first_column > range.last_column) return std::nullopt;
  return range;
}

}  // namespace flexi::formats::xlsx
