// SPDX-License-Identifier: Apache-2.0
#include "formats/csv_writer.hpp"

#include <algorithm>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::formats {

using core::Result;

namespace {

void append_cell(std::string& out, std::string_view text, bool is_text, CsvWriter& writer) {
  const bool escaped = is_text && writer.escape_formulas && is_formula(text);
  writer.escaped_cells += escaped;
  const bool has_special =
      std::ranges::any_of(text, [&](char c) { return c == '"' || c == '\r' || c == '\n' || c == writer.delimiter; });
  // A single column shows no delimiter, so a reader would take any other for it.
  const bool quoted = has_special || text.starts_with(' ') || text.ends_with(' ') ||
                      (writer.names.size() == 1 && (text.empty() || text.find_first_of(",;\t|") != text.npos));
  if (quoted) out += '"';
  if (escaped) out += '\'';
  if (!has_special) out += text;
  for (std::size_t i = 0; has_special && i < text.size(); ++i) out.append(text[i] == '"' ? 2 : 1, text[i]);
  if (quoted) out += '"';
}

void note_empty_cell(std::size_t column, bool is_null, CsvWriter& writer) {
  writer.empty_cells.resize(writer.names.size());
  auto& seen = writer.empty_cells[column];
  (is_null ? seen.has_null : seen.has_text) = true;
  if (seen.has_null && seen.has_text && !writer.loss)
    writer.loss = {"csv-null-ambiguous"_code,
                   "the column \"" + writer.names[column] +
                       "\" has both null and empty text, which become the same cell",
                   "to keep them apart, write .jsonl"};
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
  std::string row;
  for (const auto& name : names) {
    if (&name != &names.front()) row += delimiter;
    append_cell(row, name, true, *this);
  }
  return row + "\r\n";
}

Result<void> CsvWriter::append(std::string& out, std::string_view json) {
  thread_local runtime::JsonMembers parser;
  if (!parser.parse(json)) return core::invalid_argument("a message for a table must be a JSON object");
  const auto& members = parser.members();
  if (names.empty())
    for (const auto& member : members)
      if (std::ranges::find(names, member.name) == names.end()) names.emplace_back(member.name);
  if (names.empty()) return core::invalid_argument("a message for a table must have at least one field");

  std::vector<const runtime::JsonMember*> cells(names.size());
  for (std::size_t i = 0; i < members.size(); ++i) {
    const auto name = members[i].name;
    auto column = i < names.size() && names[i] == name ? names.begin() + static_cast<std::ptrdiff_t>(i)
                                                       : std::ranges::find(names, name);
    if (column == names.end() && is_formula(name)) column = std::ranges::find(names, "'" + std::string(name));
    if (column == names.end()) {
      const auto row = CsvWriter{names, delimiter, false}.header();
      return core::invalid_argument("the file has no column \"" + std::string(name) + "\": its header is " +
                                    row.substr(0, row.size() - 2) + " (list all columns of a new file with ?columns=)");
    }
    cells[static_cast<std::size_t>(column - names.begin())] = &members[i];
  }
  for (const auto& cell : cells) {
    if (&cell != &cells.front()) out += delimiter;
    const bool is_empty = !cell || cell->kind == runtime::JsonMember::Kind::null;
    if (cell && (is_empty || cell->text.empty()))
      note_empty_cell(static_cast<std::size_t>(&cell - cells.data()), is_empty, *this);
    append_cell(out, is_empty ? "" : cell->text, !is_empty && cell->kind == runtime::JsonMember::Kind::string, *this);
  }
  out += "\r\n";
  return core::ok();
}

}  // namespace flexi::formats
