// SPDX-License-Identifier: Apache-2.0
#include "formats/csv_writer.hpp"

#include <algorithm>
#include <cstring>
#include <span>

#include "rows/broken_json.hpp"
#include "rows/row_parser.hpp"
#include "rows/short_text.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::formats {

using core::Result;

namespace {

[[gnu::noinline]] void append_cell(runtime::ByteBuffer& out, std::string_view text, bool is_text, CsvWriter& writer) {
  // Most texts begin with a letter or a digit, and a formula does not.
  const bool may_be_formula =
      is_text && !text.empty() && (text.front() < '0' || text.front() == '=' || text.front() == '@');
  const bool escaped = may_be_formula && writer.escape_formulas && is_formula(text);
  writer.escaped_cells += escaped;
  const auto delimiter = static_cast<unsigned char>(writer.delimiter);
  const bool has_special = runtime::has_byte(text, [delimiter](runtime::ByteVector bytes) {
    return (bytes == '"') | (bytes == '\r') | (bytes == '\n') | (bytes == delimiter);
  });
  // A single column shows no delimiter, so a reader would take any other for it.
  const bool quoted = has_special || text.starts_with(' ') || text.ends_with(' ') ||
                      (text.empty() && is_text && writer.quotes_empty_text) ||
                      (writer.names.size() == 1 && (text.empty() || text.find_first_of(",;\t|") != text.npos));
  if (quoted) out.push_back('"');
  if (escaped) out.push_back('\'');
  for (auto quote = has_special ? text.find('"') : text.npos; quote != text.npos; quote = text.find('"')) {
    out.append(text.substr(0, quote + 1)).push_back('"');
    text.remove_prefix(quote + 1);
  }
  out.append(text);
  if (quoted) out.push_back('"');
}

/// Fields mostly come in the order of the columns, although some may be absent.
/// @return names.size() if there is none
std::size_t find_column(const std::vector<std::string>& names, std::string_view name, std::size_t from) {
  for (auto column = from; column < names.size(); ++column)
    if (rows::is_same_text(names[column], name)) return column;
  auto found = std::ranges::find(names, name);
  if (found == names.end() && is_formula(name)) found = std::ranges::find(names, "'" + std::string(name));
  return static_cast<std::size_t>(found - names.begin());
}

void note_empty_cell(std::size_t column, bool is_null, CsvWriter& writer) {
  if (writer.quotes_empty_text && writer.names.size() > 1) return;
  writer.empty_cells.resize(writer.names.size());
  auto& seen = writer.empty_cells[column];
  (is_null ? seen.has_null : seen.has_text) = true;
  if (seen.has_null && seen.has_text && !writer.loss)
    writer.loss = {"csv-null-ambiguous"_code,
                   "the column \"" + writer.names[column] +
                       "\" has both null and empty text, which become the same cell",
                   "to keep them apart, write .jsonl"};
}

/// Copies a cell that append_cell() would write as it is, in a table of several columns.
/// @param cell of a RowParser, because whole vectors are read
/// @return false: it is no such cell
[[gnu::always_inline]] inline bool append_plain_cell(runtime::ByteBuffer& out, const runtime::JsonMember& cell,
                                                     unsigned char delimiter) {
  using runtime::ByteVector;
  const auto text = cell.text;
  if (cell.kind != runtime::JsonMember::Kind::scalar) {
    if (cell.kind != runtime::JsonMember::Kind::string || text.empty()) return false;
    const auto first = static_cast<unsigned char>(text.front());
    if (first < '0' || first == '=' || first == '@' || text.back() == ' ') return false;
  }
  char* const to = out.room(text.size() + sizeof(ByteVector));
  for (std::size_t at = 0; at < text.size(); at += sizeof(ByteVector)) {
    const auto bytes = runtime::load_bits<ByteVector>(text.data() + at);
    const auto specials = runtime::match_mask((bytes < ' ') | (bytes == '"') | (bytes == delimiter));
    const auto own_bytes = (1U << std::min(text.size() - at, sizeof bytes)) - 1;
    if ((specials & own_bytes) != 0) return false;
    std::memcpy(to + at, &bytes, sizeof bytes);
  }
  out.end_at(to + text.size());
  return true;
}

/// @param cell_of gives a column's member, or null
[[gnu::always_inline]] inline void append_csv_row(runtime::ByteBuffer& line, CsvWriter& writer, auto cell_of) {
  const auto count = writer.names.size();
  const char delimiter = writer.delimiter;
  for (std::size_t column = 0; column < count; ++column) {
    if (column > 0) line.push_back(delimiter);
    const runtime::JsonMember* cell = cell_of(column);
    if (cell && count > 1 && append_plain_cell(line, *cell, static_cast<unsigned char>(delimiter))) continue;
    const bool is_null = !cell || cell->kind == runtime::JsonMember::Kind::null;
    if (cell && (is_null || cell->text.empty())) note_empty_cell(column, is_null, writer);
    if (!is_null) append_cell(line, cell->text, cell->kind == runtime::JsonMember::Kind::string, writer);
    else if (count == 1) append_cell(line, "", false, writer);
  }
}

/// @param cells is set to the member of each column, or null
Result<void> arrange_cells(std::span<const runtime::JsonMember> members, const CsvWriter& writer,
                           std::vector<const runtime::JsonMember*>& cells) {
  const auto& names = writer.names;
  cells.assign(names.size(), nullptr);
  for (std::size_t next = 0; const auto& member : members) {
    const auto column = find_column(names, member.name, next);
    if (column == names.size()) {
      const auto row = CsvWriter{names, writer.delimiter, false}.header();
      return core::invalid_argument("the file has no column \"" + std::string(member.name) + "\": its header is " +
                                    row.substr(0, row.size() - 2) +
                                    " (move the file away, and list all columns of the new one with ?columns=)");
    }
    cells[column] = &member;
    next = column + 1;
  }
  return core::ok();
}

}  // namespace

bool is_formula(std::string_view text) {
  const auto first = text.find_first_not_of(' ');
  if (first == text.npos) return false;
  text.remove_prefix(first);
  if (text.front() == '+' || text.front() == '-')
    return text.find_first_not_of("0123456789 .,()/%-", 1) != text.npos && !runtime::is_json_number(text.substr(1));
  return text.front() == '=' || text.front() == '@' || text.front() == '\t' || text.front() == '\r';
}

std::string CsvWriter::header() {
  runtime::ByteBuffer row;
  for (const auto& name : names) {
    if (&name != &names.front()) row.push_back(delimiter);
    append_cell(row, name, true, *this);
  }
  return std::string(row.append("\r\n").view());
}

Result<void> CsvWriter::append(std::string& out, const rows::Row& row) {
  thread_local rows::RowParser parser;
  if (!parser.parse(row))
    return rows::unless_broken_json(row, core::invalid_argument("a message for a table must be a JSON object"));
  const auto members = parser.members();
  if (names.empty())
    for (const auto& member : members)
      if (std::ranges::find(names, member.name) == names.end()) names.emplace_back(member.name);
  if (names.empty()) return core::invalid_argument("a message for a table must have at least one field");

  thread_local runtime::ByteBuffer kept_line;
  auto& line = kept_line;
  line.clear();
  const auto is_named = [](auto& member, auto& name) { return rows::is_same_text(member.name, name); };
  if (std::ranges::equal(members, names, is_named)) {
    append_csv_row(line, *this, [members](std::size_t column) { return &members[column]; });
  } else {
    thread_local std::vector<const runtime::JsonMember*> cells;
    FLEXI_TRY(arrange_cells(members, *this, cells));
    append_csv_row(line, *this, [](std::size_t column) { return cells[column]; });
  }
  out += line.append("\r\n").view();
  constexpr std::size_t kMaxKeptBytes = 64 << 10;
  if (line.size() > kMaxKeptBytes) line = {};
  return core::ok();
}

}  // namespace flexi::formats
