// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/sheet_header.hpp"

#include <algorithm>
#include <set>

#include "formats/xlsx/header_rows.hpp"
#include "runtime/values/numbers.hpp"

namespace flexi::formats::xlsx {

namespace {

using SampledRows = std::deque<SheetRow>;
constexpr std::size_t kMaxRowsAboveHeader = 30;

bool has_only_text(const SheetRow& row) {
  return std::ranges::all_of(row.cells, [](auto& cell) { return cell.kind == CellKind::text; });
}

bool follows_empty_row(const SampledRows& rows, std::size_t index) {
  return index > 0 && rows[index].number > rows[index - 1].number + 1;
}

bool is_usual_year(std::int64_t number) { return number >= 1800 && number <= 2200; }

/// Years and dates may name the columns of a pivot table.
bool resembles_values(const SampledRows& rows, std::size_t index) {
  const auto is_year = [](const SheetRow& row, const SheetRow::Cell& cell) {
    return is_usual_year(runtime::parse_int64(row.text_of(cell)).value_or(0));
  };
  const auto &row = rows[index], &below = rows[std::min(index + 1, rows.size() - 1)];
  return std::ranges::any_of(row.cells, [&](const SheetRow::Cell& cell) {
    if (cell.kind == CellKind::text) return false;
    const auto other = std::ranges::lower_bound(below.cells, cell.column, {}, &SheetRow::Cell::column);
    return other != below.cells.end() && other->column == cell.column && other->kind == cell.kind &&
           is_year(row, cell) == is_year(below, *other);
  });
}

/// The first row that fills most of the table's width, or a full one after a preamble.
std::size_t first_wide_row(const SampledRows& rows) {
  std::size_t width = 0;
  for (const auto& row : rows) width = std::max(width, row.cells.size());
  const auto first_with = [&rows](std::size_t cells) {
    const auto found = std::ranges::find_if(rows, [cells](auto& row) { return row.cells.size() >= cells; });
    return static_cast<std::size_t>(found - rows.begin());
  };
  const auto wide = first_with(width / 2 + 1), full = first_with(width);
  const bool is_above_values = full + 1 < rows.size() && !has_only_text(rows[full + 1]);
  const bool ends_remarks = wide > 0 && full > wide + 1 && is_above_values;
  if (ends_remarks && std::all_of(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(full) + 1, has_only_text))
    return full;
  const bool has_labels = rows[wide].cells.size() == 2;  // such as "Date:" and its value
  return has_labels && follows_empty_row(rows, full) && has_only_text(rows[full]) ? full : wide;
}

/// Whether most of its texts have numbers below them, after at most a row of units and a heading.
bool names_numbers(const SampledRows& rows, std::size_t index) {
  constexpr std::size_t kMaxRowsBetween = 2;
  const auto& names = rows[index].cells;
  const auto is_named_number = [&names](const SheetRow::Cell& cell) {
    return cell.kind != CellKind::text && std::ranges::binary_search(names, cell.column, {}, &SheetRow::Cell::column);
  };
  for (auto i = index + 1; i < std::min(rows.size(), index + kMaxRowsBetween + 2); ++i)
    if (2 * std::ranges::count_if(rows[i].cells, is_named_number) > std::ssize(names))
      return has_only_text(rows[index]);
  return false;
}

std::size_t header_index(const SampledRows& rows) {
  const auto wide = first_wide_row(rows);
  if (wide == 0 || wide > kMaxRowsAboveHeader) return 0;
  // Notes beside a table can make any of its rows the first wide one, so the top of that block is a candidate too.
  auto top = wide;
  while (top > 0 && !follows_empty_row(rows, top)) --top;
  const auto is_title = [&](std::size_t index) {
    return rows[index].cells.size() == 1 && rows[index].cells[0].column <= rows[wide].cells[0].column;
  };
  const bool is_list = rows.size() > wide + 1 && rows[wide + 1].cells.size() == 1 && rows[wide].cells.size() == 2;
  while (top < wide && is_title(top) && !is_list) ++top;
  if (resembles_values(rows, wide) || is_list) return top;
  const bool precedes_values = wide + 1 < rows.size() && !has_only_text(rows[wide + 1]);
  const bool is_caption = 2 * rows[top].cells.size() < rows[wide].cells.size() && names_numbers(rows, wide);
  return precedes_values || is_caption || rows[top].cells.size() == 1 ? wide : top;
}

/// In a sheet of plain text, that is the only sign of a missing header.
bool recurs_in_its_column(const SampledRows& rows, std::size_t index) {
  if (!std::all_of(rows.begin() + static_cast<std::ptrdiff_t>(index), rows.end(), has_only_text)) return false;
  for (auto i = index + 1; i < rows.size(); ++i)
    for (const auto& cell : rows[i].cells) {
      const auto& names = rows[index].cells;
      const auto name = std::ranges::lower_bound(names, cell.column, {}, &SheetRow::Cell::column);
      if (name != names.end() && name->column == cell.column && rows[index].text_of(*name) == rows[i].text_of(cell))
        return true;
    }
  return false;
}

std::optional<core::Diagnostic> doubt_about_row(const SampledRows& rows, std::size_t index) {
  const auto number = std::to_string(rows[index].number);
  const auto taken = "row " + number + " is taken as the header";
  if (resembles_values(rows, index) || recurs_in_its_column(rows, index))
    return core::Diagnostic{"xlsx-header-doubtful"_code, taken + ", but it looks like data",
                            "if it is data, add ?header=no; to choose the header, add ?skip=N"};
  if (index + 2 < rows.size() && has_only_text(rows[index + 1]) && !has_only_text(rows[index + 2]) &&
      rows[index].cells.size() < rows[index + 2].cells.size() && rows[index + 1].cells.size() > 1 &&
      2 * rows[index + 1].cells.size() >= rows[index].cells.size())
    return core::Diagnostic{"xlsx-header-doubtful"_code, taken + ", but the next row looks like the columns' names",
                            "if so, add ?skip=" + number};
  if (index == 0) return std::nullopt;
  return core::Diagnostic{"xlsx-header-guessed"_code, taken + ", and the rows above it are skipped",
                          "to choose, add ?skip=N"};
}

/// Such as the months 1, 2, 3 or the years 2010, 2020 above a pivot table.
bool has_numbered_columns(const SheetRow& row) {
  std::vector<std::int64_t> numbers;
  for (const auto& cell : row.cells) {
    if (cell.kind == CellKind::text) continue;
    numbers.push_back(runtime::parse_int64(row.text_of(cell)).value_or(-1));
    if (numbers.back() < 0) return false;
  }
  if (numbers.size() < 2) return false;
  if (std::ranges::all_of(numbers, is_usual_year)) return true;
  const auto step = numbers.size() == 2 ? 1 : numbers[1] - numbers[0];
  return step > 0 &&
         std::ranges::adjacent_find(numbers, [step](auto a, auto b) { return b - a != step; }) == numbers.end();
}

bool is_web_or_mail_address(std::string_view text) {
  if (text.starts_with("http://") || text.starts_with("https://")) return true;
  return !text.starts_with('@') && text.find('.', text.find('@')) != text.npos && !text.contains(' ');
}

/// Whether each cell has the kind of the one below it, and one of them is unlikely as a name.
bool is_data_row(const SampledRows& rows, std::size_t index) {
  if (index + 1 == rows.size() || has_numbered_columns(rows[index])) return false;
  const auto &row = rows[index], &below = rows[index + 1];
  bool has_addresses = false;
  for (const auto& cell : row.cells) {
    const auto other = std::ranges::lower_bound(below.cells, cell.column, {}, &SheetRow::Cell::column);
    if (other == below.cells.end() || other->column != cell.column) continue;
    if (other->kind != cell.kind) return false;
    has_addresses |= is_web_or_mail_address(row.text_of(cell)) && is_web_or_mail_address(below.text_of(*other));
  }
  return has_addresses || resembles_values(rows, index);
}

/// A row above the first wide one is a title only if it is text, and narrower than all rows of data.
SheetHeader absent_header(const SampledRows& rows, std::size_t index) {
  auto min_cells = rows[index].cells.size();
  for (auto i = index; i < rows.size(); ++i) min_cells = std::min(min_cells, rows[i].cells.size());
  while (index > 0 && !follows_empty_row(rows, index) &&
         (rows[index - 1].cells.size() >= min_cells || !has_only_text(rows[index - 1])))
    --index;
  const auto number = rows[index].number;
  return {.data_index = index,
          .guess = core::Diagnostic{"xlsx-header-doubtful"_code,
                                    "no header was found, so the data begins in row " + std::to_string(number),
                                    "if that row is the header, add ?skip=" + std::to_string(number - 1) +
                                        "; otherwise add ?header=no&skip=" + std::to_string(number - 1)}};
}

bool has_repeated_names(std::vector<std::string> names) {
  std::erase(names, "");
  return std::set(names.begin(), names.end()).size() < names.size();
}

SheetHeader header_of_two_rows(const SampledRows& rows, std::size_t upper) {
  const auto numbers = std::to_string(rows[upper].number) + " and " + std::to_string(rows[upper + 1].number);
  return {.data_index = upper + 2,
          .names = combined_names(rows[upper], rows[upper + 1]),
          .guess = core::Diagnostic{"xlsx-header-guessed"_code,
                                    "rows " + numbers + " are combined into the header" +
                                        (upper > 0 ? ", and the rows above them are skipped" : ""),
                                    "for a header of one row, add ?skip=N with the number of rows above it"}};
}

/// None: the table is only a part of the sheet's data, such as a list of choices beside or below it.
std::optional<SheetHeader> declared_header(const SampledRows& rows, const DeclaredTable& table) {
  const auto& range = table.range;
  const auto first = std::ranges::find(rows, range.first_row, &SheetRow::number);
  const auto index = static_cast<std::size_t>(first - rows.begin());
  if (first == rows.end() || index > kMaxRowsAboveHeader) return std::nullopt;
  const auto is_inside = [&range](const SheetRow::Cell& cell) { return range.has_column(cell.column); };
  const bool adjoins_rows = index > 0 && !follows_empty_row(rows, index);
  if (adjoins_rows && !(table.has_header && std::ranges::all_of(first->cells, is_inside))) return std::nullopt;
  const auto is_beside = [&](const SheetRow& row) {
    return row.cells.size() > 1 && std::ranges::none_of(row.cells, is_inside);
  };
  if (std::any_of(rows.begin(), first, is_beside)) return std::nullopt;

  auto header = SheetHeader::of(*first);
  header.data_index = table.has_header ? index + 1 : index;
  if (!table.has_header) {
    header.names = table.names;
    header.names.resize(range.last_column - range.first_column + 1);
    header.names.insert(header.names.begin(), range.first_column, "");
  }
  if (index > 0)
    header.guess = core::Diagnostic{
        "xlsx-header-guessed"_code,
        "an Excel table begins in row " + std::to_string(range.first_row) + ", and the rows above it are skipped",
        "to choose, add ?skip=N"};
  return header;
}

}  // namespace

SheetHeader SheetHeader::of(const SheetRow& row) {
  SheetHeader header;
  header.names.resize(row.cells.back().column + 1);
  for (const auto& cell : row.cells) header.names[cell.column] = row.text_of(cell);
  return header;
}

SheetHeader SheetHeader::detect(const SampledRows& sample, const DeclaredTables& tables) {
  if (auto declared = tables.empty() ? std::nullopt : declared_header(sample, tables.front()))
    return std::move(*declared);
  const auto index = header_index(sample);
  if (is_data_row(sample, index)) return absent_header(sample, index);
  if (continues_header(sample, index + 1)) return header_of_two_rows(sample, index);
  auto header = of(sample[index]);
  header.data_index = index + 1;
  header.guess = doubt_about_row(sample, index);
  if (index == 0 || follows_empty_row(sample, index) || sample[index - 1].cells.size() == 1) return header;
  if (has_repeated_names(header.names) && !has_repeated_names(combined_names(sample[index - 1], sample[index])))
    return header_of_two_rows(sample, index - 1);
  // A name that is merged over two rows is stored in the upper one.
  const auto& above = sample[index - 1];
  for (const auto& cell : above.cells)
    if (cell.column < header.names.size() && header.names[cell.column].empty())
      header.names[cell.column] = above.text_of(cell);
  return header;
}

}  // namespace flexi::formats::xlsx
