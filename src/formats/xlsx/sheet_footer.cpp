// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/sheet_footer.hpp"

#include <algorithm>
#include <set>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::xlsx {

namespace {

bool has_note_label(std::string_view text) {
  constexpr std::string_view kLabels[] = {"source:",    "sources:", "data source:", "note:", "notes:",
                                          "footnotes:", "* ",       "** ",          "©",     "†"};
  const auto start = runtime::in_lower_case(runtime::trimmed(text).substr(0, 16));
  if (start == "notes" || start == "footnotes") return true;
  return std::ranges::any_of(kLabels, [&start](auto label) { return start.starts_with(label); });
}

bool reads_as_note(const SheetRow& row) {
  const auto text = runtime::trimmed(row.text_of(row.cells.front()));
  const bool has_label = text.ends_with(':') || text.contains(": ") || text.starts_with("http");
  return row.cells.size() == 1 && (has_note_label(text) || has_label || std::ranges::count(text, ' ') >= 3);
}

std::string quoted_note(const SheetRow& row) {
  constexpr std::size_t kQuotedBytes = 60;
  std::string text, quoted = "row " + std::to_string(row.number) + " ";
  for (const auto& cell : row.cells) text.append(text.empty() ? "" : " ").append(row.text_of(cell));
  auto end = std::min(text.size(), kQuotedBytes);
  while (end < text.size() && (text[end] & 0xC0) == 0x80) ++end;
  runtime::append_json_string(quoted, end < text.size() ? text.substr(0, end) + "…" : text);
  return quoted;
}

}  // namespace

SheetFooter::SheetFooter(const DeclaredTables& tables) {
  for (const auto& table : tables) declared_end_ = std::max(declared_end_, table.range.last_row);
}

void SheetFooter::observe(const SheetRow& row) {
  ++rows_;
  last_number_ = row.number;
  first_column_ = std::min(first_column_, row.cells.front().column);
  min_cells_ = std::min(min_cells_, row.cells.size());
  max_cells_ = std::max(max_cells_, row.cells.size());
  if (row.cells.back().column >= longest_texts_.size()) longest_texts_.resize(row.cells.back().column + 1);
  for (const auto& cell : row.cells)
    if (cell.kind == CellKind::text) longest_texts_[cell.column] = std::max(longest_texts_[cell.column], cell.size);
}

bool SheetFooter::may_include(const SheetRow& row) const {
  constexpr std::size_t kMaxNoteBytes = 8 << 10;
  return row.number > declared_end_ && 2 * row.cells.size() <= max_cells_ && row.texts.size() <= kMaxNoteBytes &&
         std::ranges::all_of(row.cells, [](auto& cell) { return cell.kind == CellKind::text; });
}

std::size_t SheetFooter::longest_text_in(std::uint32_t column) const {
  return column < longest_texts_.size() ? longest_texts_[column] : 0;
}

bool SheetFooter::begins_notes(const SheetRow& row, bool follows_gap) const {
  const auto& cell = row.cells.front();
  const bool is_unlike_data = min_cells_ > 1 && cell.column <= first_column_;
  if (has_note_label(row.text_of(cell))) return follows_gap || is_unlike_data;
  const bool is_sentence =
      runtime::trimmed(row.text_of(cell)).ends_with('.') && cell.size > 2 * longest_text_in(cell.column);
  return follows_gap && is_unlike_data && (is_sentence || longest_text_in(cell.column) == 0);
}

/// Remarks that ignore the columns and the types of a table without any empty cell.
bool SheetFooter::is_scattered_text(const std::deque<SheetRow>& last) const {
  constexpr std::size_t kMinFullRows = 10, kMinIndents = 3;
  std::set<std::uint32_t> indents;
  std::size_t misplaced = 0;
  for (const auto& row : last) {
    indents.insert(row.cells.front().column);
    if (row.cells.front().column == first_column_ && row.cells.size() > 1) return false;
    for (const auto& cell : row.cells)
      misplaced += cell.column < longest_texts_.size() && longest_texts_[cell.column] == 0;
  }
  const bool has_gap = last.back().number - last.front().number >= last.size();
  return rows_ >= kMinFullRows && min_cells_ == max_cells_ && indents.size() >= kMinIndents && misplaced > 1 &&
         !has_gap;
}

/// Those that continue the rows above without a gap, with a text in a column of texts.
std::size_t SheetFooter::count_appended_rows(const std::deque<SheetRow>& last) const {
  std::size_t count = 0;
  for (const auto& row : last) {
    if (row.number != last_number_ + count + 1 || longest_text_in(row.cells.front().column) == 0) break;
    ++count;
  }
  return count;
}

std::optional<core::Diagnostic> SheetFooter::remove_from(std::deque<SheetRow>& last) const {
  auto begin = last.size();
  for (auto i = last.size(); i-- > 0 && reads_as_note(last[i]);) {
    const auto above = i > 0 ? last[i - 1].number : last_number_;
    if (begins_notes(last[i], last[i].number > above + 1)) begin = i;
  }
  // Some programs append rows without extending the table, whose end then says nothing.
  const bool follows_declared_table = last_number_ <= declared_end_;
  if (follows_declared_table && std::ranges::all_of(last, [](auto& row) { return row.cells.size() == 1; }))
    begin = std::min(begin, count_appended_rows(last));
  const bool is_doubtful = begin == last.size();
  if (is_doubtful && !is_scattered_text(last)) return std::nullopt;
  if (is_doubtful) begin = 0;
  std::string problem = "skipped as notes below the table: ";
  for (auto i = begin; i < last.size(); ++i) problem += (i > begin ? ", " : "") + quoted_note(last[i]);
  while (last.size() > begin) last.pop_back();
  return core::Diagnostic{is_doubtful ? "xlsx-footer-doubtful"_code : "xlsx-footer-skipped"_code, problem,
                          "to read all rows, add ?skip=N with the number of rows above the header"};
}

}  // namespace flexi::formats::xlsx
