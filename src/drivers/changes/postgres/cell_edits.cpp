// SPDX-License-Identifier: Apache-2.0
// Source: PostgreSQL manual, "COPY", "File Formats"
#include "drivers/changes/postgres/cell_edits.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstdint>

#include "runtime/text/byte_search.hpp"

namespace flexi::drivers::changes {

namespace {

/// With its length, or without the delimiter after it.
std::size_t first_cell_bytes(CellEncoding encoding, std::string_view cells) {
  if (encoding == CellEncoding::text) return std::min(cells.find_first_of("\t\n"), cells.size());
  const auto length = boost::endian::big_to_native(runtime::load_bits<std::int32_t>(cells.data()));
  return sizeof length + static_cast<std::size_t>(std::max(length, 0));
}

void append_binary_cell(std::string& out, std::optional<std::string_view> text) {
  const auto length = boost::endian::native_to_big(text ? static_cast<std::int32_t>(text->size()) : -1);
  out.append(reinterpret_cast<const char*>(&length), sizeof length).append(text.value_or(""));
}

void append_text_cell(std::string& out, std::optional<std::string_view> text) {
  if (!text) out += "\\N";
  for (const char c : text.value_or("")) {
    switch (c) {
      case '\\': out += "\\\\"; break;
      case '\t': out += "\\t"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      default: out += c;
    }
  }
}

}  // namespace

void edit_cells(CellEncoding encoding, std::string_view row, std::span<const CellEdit> edits, std::string& out) {
  const bool is_binary = encoding == CellEncoding::binary;
  const std::size_t delimiter_bytes = is_binary ? 0 : 1;
  std::size_t column = 0, copied = 0, start = is_binary ? sizeof(std::int16_t) : 0;
  out.clear();
  for (const auto& edit : edits) {
    for (; column < edit.column; ++column) start += first_cell_bytes(encoding, row.substr(start)) + delimiter_bytes;
    out += row.substr(copied, start - copied);
    copied = start + first_cell_bytes(encoding, row.substr(start));
    if (is_binary) append_binary_cell(out, edit.text);
    else append_text_cell(out, edit.text);
  }
  out += row.substr(copied);
}

}  // namespace flexi::drivers::changes
