// SPDX-License-Identifier: Apache-2.0
#include "formats/csv_layout.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <tuple>

#include "formats/repeated_names.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/values/numbers.hpp"

namespace flexi::formats {

using core::Result;

namespace {

constexpr std::size_t kSampleRows = 50, kMaxTitleRows = 10;

struct SampleRow {
  std::vector<std::string> cells;
  std::size_t filled = 0, begin = 0, end = 0;
  std::uint64_t line = 0;
  bool after_blank = false;
  CsvRows::Row syntax{};
};

/// The first rows as one delimiter splits them.
struct Sample {
  char delimiter = ',';
  std::vector<SampleRow> rows{};
  std::size_t width = 0, agreeing = 0;  ///< the most frequent number of cells, and how many rows have it

  bool fits(const SampleRow& row) const { return row.cells.size() == width || (row.filled == width && width > 1); }
  /// Higher is better.
  auto rank() const { return std::tuple(width > 1, agreeing * 1000 / std::max<std::size_t>(rows.size(), 1), width); }
};

struct Start {
  std::size_t offset = 0;
  std::uint64_t line = 1;
  char delimiter = 0;
};

Sample take_sample(std::string_view head, More more, const TextForm& form, CsvSyntax syntax, Start start) {
  Sample sample{syntax.delimiter};
  CsvRows rows(form, syntax, kMaxColumns);
  std::map<std::size_t, std::size_t> widths;
  for (bool after_blank = false; sample.rows.size() < kSampleRows;) {
    const auto row = rows.next(head.substr(start.offset), more);
    if (row.bytes == 0) break;
    const bool unclosed = row.problem == CsvRows::Row::Problem::unclosed_quote;
    const auto cells = unclosed ? std::vector<std::string_view>{"\""} : rows.cells();
    if (const auto filled = filled_width(cells); filled > 0) {
      sample.rows.push_back({.cells = {cells.begin(), cells.end()},
                             .filled = filled,
                             .begin = start.offset,
                             .end = start.offset + row.bytes,
                             .line = start.line,
                             .after_blank = after_blank,
                             .syntax = row});
      if (!unclosed) widths[cells.size()] += 1;
    }
    after_blank = filled_width(cells) == 0;
    start.offset += row.bytes;
    start.line += row.line_ends;
  }
  // The first row wins a tie, unless it could be a title.
  for (const auto [width, count] : widths) {
    if (count > sample.agreeing ||
        (count == sample.agreeing && (sample.width == 1 || width == sample.rows.front().cells.size()))) {
      sample.width = width;
      sample.agreeing = count;
    }
  }
  if (!sample.rows.empty() && sample.width == 1 && sample.rows.front().cells.size() > 1)
    sample.width = sample.rows.front().cells.size();
  sample.agreeing =
      static_cast<std::size_t>(std::ranges::count_if(sample.rows, [&](auto& row) { return sample.fits(row); }));
  if (!sample.rows.empty() && sample.rows.front().syntax.has_stray_quotes && sample.agreeing > 0) --sample.agreeing;
  return sample;
}

/// Skips the lines that `skip` names, and Excel's "sep=;".
Start find_start(std::string_view head, const TextForm& form, std::int64_t skip) {
  Start start{.offset = std::min(form.start.mark_bytes, head.size())};
  const auto line_end = [&] { return std::min(form.find_line_end(head, start.offset), head.size()); };
  for (; skip > 0; --skip) {
    start.offset = line_end();
    ++start.line;
  }
  std::string buffer;
  const auto line =
      form.without_line_end(form.decode(head.substr(start.offset, line_end() - start.offset), buffer).value_or(""));
  if (line.find_last_not_of('\r') == 4 && line.starts_with("sep=")) return {line_end(), start.line + 1, line[4]};
  return start;
}

std::string shown(char delimiter) { return delimiter == '\t' ? "tab" : std::string(1, delimiter); }

bool has_decimal_comma(const SampleRow& row) {
  return std::ranges::any_of(row.cells, [](auto& cell) {
    return cell.contains(',') && runtime::read_number(cell, {.decimal = ","});
  });
}

Result<Sample> choose_delimiter(std::string_view head, More more, const TextForm& form, CsvSyntax syntax, Start start) {
  const auto split_by = [&](char delimiter) {
    syntax.delimiter = delimiter;
    return take_sample(head, more, form, syntax, start);
  };
  if (start.delimiter != 0) return split_by(start.delimiter);
  std::vector<Sample> samples;
  for (const char delimiter : {',', ';', '\t', '|'}) samples.push_back(split_by(delimiter));
  // A delimiter that does not occur must not win by hiding an unclosed quote.
  if (std::ranges::all_of(samples, [](auto& each) { return each.width <= 1; }))
    if (const auto unclosed = std::ranges::find(samples, 0U, &Sample::width); unclosed != samples.end())
      return std::move(*unclosed);
  std::ranges::stable_sort(samples, [](auto& a, auto& b) { return a.rank() > b.rank(); });
  if (samples[0].width > 1 && samples[0].rank() == samples[1].rank()) {
    const auto first = shown(samples[0].delimiter), second = shown(samples[1].delimiter);
    return core::invalid_argument("the delimiter is ambiguous: both \"" + first + "\" and \"" + second + "\" give " +
                                  std::to_string(samples[0].width) + " columns (add ?delimiter=" + first +
                                  " or ?delimiter=" + second + ")");
  }
  if (const auto& other = samples[1];
      samples[0].delimiter == ',' && other.width > 1 && other.agreeing >= samples[0].agreeing &&
      std::ranges::any_of(other.rows, has_decimal_comma))
    return core::invalid_argument(
        "the delimiter is ambiguous: the commas may be decimal separators (if so, add ?delimiter=" +
        shown(other.delimiter) + " or else ?delimiter=,)");
  return std::move(samples.front());
}

bool has_digit_first(std::string_view cell) {
  const auto first = cell.find_first_not_of(" +-");
  return first != cell.npos && cell[first] >= '0' && cell[first] <= '9';
}

/// A spreadsheet pads a preamble to the table's width.
/// @return the first full row, if it has only names, follows a blank one and precedes numbers
std::optional<std::size_t> header_after_preamble(const Sample& sample) {
  const auto& rows = sample.rows;
  const auto index = static_cast<std::size_t>(std::ranges::find(rows, sample.width, &SampleRow::filled) - rows.begin());
  if (index == 0 || index > kMaxTitleRows || index + 1 >= rows.size() || !rows[index].after_blank) return std::nullopt;
  if (std::ranges::any_of(rows[index].cells, has_digit_first) ||
      std::ranges::none_of(rows[index + 1].cells, has_digit_first))
    return std::nullopt;
  return index;
}

/// Names, and then rising years, as statistical offices write them.
bool names_years(const SampleRow& row) {
  constexpr std::int64_t kFirstYear = 1800, kLastYear = 2200;
  std::int64_t last = kFirstYear - 1;
  std::size_t years = 0;
  for (const auto& cell : row.cells) {
    if (!has_digit_first(cell)) continue;
    const auto year = runtime::parse_int64(runtime::trimmed(cell)).value_or(0);
    if (year <= last || year > kLastYear) return false;
    last = year;
    ++years;
  }
  return years > 1;
}

bool has_numbers_below(const Sample& sample, std::size_t index) {
  return std::ranges::any_of(std::span(sample.rows).subspan(index + 1), [](const SampleRow& row) {
    return !names_years(row) && std::ranges::any_of(row.cells, has_digit_first);
  });
}

/// The World Bank writes labels such as "Last Updated Date" above a header of years, and ends each line with a comma.
/// @return the first of the widest rows, if it has names or years, and only narrow rows are above it
std::optional<std::size_t> header_after_labels(const Sample& sample) {
  const auto& rows = sample.rows;
  const auto widest = std::ranges::max_element(rows, {}, &SampleRow::filled);
  const auto index = static_cast<std::size_t>(widest - rows.begin());
  if (index == 0 || index > kMaxTitleRows || !sample.fits(*widest) || !has_numbers_below(sample, index))
    return std::nullopt;
  const auto header = std::span(widest->cells).first(widest->filled);
  const bool has_names = std::ranges::none_of(header, has_digit_first) && widest->after_blank;
  if (std::ranges::any_of(header, is_blank_cell) || (!has_names && !names_years(*widest))) return std::nullopt;
  const std::size_t max_label_cells = widest->after_blank ? widest->filled / 2 : 1;
  const auto is_label = [max_label_cells](const SampleRow& row) { return row.filled <= max_label_cells; };
  return std::all_of(rows.begin(), widest, is_label) ? std::optional(index) : std::nullopt;
}

/// The index of the header among the rows, after any title.
Result<std::size_t> find_header(const Sample& sample) {
  if (const auto index = header_after_preamble(sample)) return *index;
  if (const auto index = header_after_labels(sample)) return *index;
  const auto& rows = sample.rows;
  const auto is_title = [&](const SampleRow& row) {
    return !sample.fits(row)
               ? row.cells.size() < sample.width
               : row.filled == 1 || (row.filled * 2 <= sample.width && &row != &rows.back() && (&row)[1].after_blank);
  };
  const auto index = static_cast<std::size_t>(std::ranges::find_if_not(rows, is_title) - rows.begin());
  if (sample.width <= 1 || index == 0 || index > kMaxTitleRows || index + 1 >= rows.size()) return std::size_t{0};
  const auto& header = rows[index];
  const bool names_only = header.filled == sample.width && std::ranges::none_of(header.cells, has_digit_first);
  const bool single_cells = std::all_of(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(index), [](auto& row) {
    return row.filled == 1;
  });
  const bool has_numbers = std::ranges::any_of(rows[index + 1].cells, has_digit_first);
  if (names_only && (header.after_blank || (single_cells && (has_numbers || sample.width > 2)))) return index;
  if (!names_only && rows.front().filled > 1) return std::size_t{0};
  const auto line = std::to_string(header.line);
  return core::invalid_argument("the header is ambiguous: line " + std::to_string(rows.front().line) +
                                " has fewer cells than line " + line + " (if line " + line +
                                " is the header, add ?skip=" + std::to_string(header.line - 1) +
                                "; otherwise add ?skip=0 and a delimiter)");
}

std::vector<std::string> unique_names(const std::vector<std::string>& cells) {
  std::vector<std::string> names;
  std::set<std::string> used;
  for (const auto& cell : cells) {
    std::string name(runtime::trimmed(cell));
    if (name.empty() || used.contains(name)) name = "column " + std::to_string(names.size() + 1);
    while (!used.insert(name).second) name += '_';
    names.push_back(std::move(name));
  }
  return names;
}

/// "9.9.9" of "18.09.2017", and "9,9" of "-33,87". Empty unless the cell is a date, a time or a fraction.
std::string numeric_shape(std::string_view cell) {
  if (!has_digit_first(cell) || cell.find_first_not_of("0123456789 +-.,:/'TZ") != cell.npos) return {};
  std::string shape;
  for (const char c : runtime::trimmed(cell.substr(cell.find_first_not_of(" +-")))) {
    if (c < '0' || c > '9') shape += c;
    else if (!shape.ends_with('9')) shape += '9';
  }
  return shape == "9" ? "" : shape;
}

/// Dates may name the columns of a pivot table, but then they differ from the cells below them.
bool resembles_data(const Sample& sample, std::size_t index) {
  const auto& cells = sample.rows[index].cells;
  for (std::size_t column = 0; column < cells.size(); ++column) {
    const auto shape = numeric_shape(cells[column]);
    if (shape.empty()) continue;
    const auto is_alike = [&](const SampleRow& row) {
      return column < row.cells.size() && numeric_shape(row.cells[column]) == shape;
    };
    const auto below = std::span(sample.rows).subspan(index + 1);
    if (below.empty() || std::ranges::any_of(below, is_alike)) return true;
  }
  return false;
}

/// Spreadsheets export a caption that spans several columns as one cell and empty ones, above the columns' names.
bool resembles_captions(const Sample& sample, std::size_t index) {
  if (index + 2 >= sample.rows.size()) return false;
  const auto &captions = sample.rows[index].cells, &names = sample.rows[index + 1].cells;
  const auto is_name = [](const std::string& cell) { return !cell.empty() && !has_digit_first(cell); };
  return names.size() == captions.size() && std::ranges::count(captions, "") >= 2 &&
         std::ranges::all_of(names, is_name) && std::ranges::any_of(sample.rows[index + 2].cells, has_digit_first);
}

/// A file named .tsv may have been saved as CSV.
/// @return 0 unless each row is one cell with that delimiter in it
char delimiter_within_cells(const Sample& sample) {
  for (const char delimiter : {';', ','}) {
    const auto has_it = [delimiter](const SampleRow& row) {
      return row.cells.size() == 1 && row.cells.front().contains(delimiter);
    };
    if (sample.delimiter == '\t' && std::ranges::all_of(sample.rows, has_it)) return delimiter;
  }
  return 0;
}

std::optional<core::Diagnostic> doubt_about_header(const Sample& sample, std::size_t index) {
  const auto line = std::to_string(sample.rows[index].line);
  const auto doubt = [&line](const std::string& reason, const std::string& remedy) {
    return core::Diagnostic{"csv-header-doubtful"_code, "line " + line + " is taken as the header, but " + reason,
                            remedy};
  };
  if (resembles_data(sample, index)) return doubt("it looks like data", "if it is data, add ?header=no");
  if (resembles_captions(sample, index))
    return doubt("the next line looks like the columns' names", "if so, add ?skip=" + line);
  if (const char delimiter = delimiter_within_cells(sample))
    return doubt("it has no tab", std::string("if there are several columns, add ?delimiter=") + delimiter);
  return std::nullopt;
}

/// Stray quotes that join rows enclose both a delimiter and a line end, so a cell with only one of them was quoted.
bool shows_quoting(const Sample& sample) {
  const auto is_quoted = [&sample](std::string_view cell) {
    return (!cell.contains(sample.delimiter)) != (!cell.contains('\n'));
  };
  return std::ranges::any_of(sample.rows, [&](const SampleRow& row) {
    return sample.fits(row) && std::ranges::any_of(row.cells, is_quoted);
  });
}

Result<void> read_header(CsvLayout& layout, const SampleRow& row, const TextForm& form) {
  const auto where = "the header in line " + std::to_string(row.line);
  if (row.syntax.problem == CsvRows::Row::Problem::unclosed_quote)
    return core::invalid_argument(where + " has a quote that is not closed");
  if (row.syntax.problem == CsvRows::Row::Problem::encoding)
    return core::invalid_argument("in " + where + ", " + form.encoding_problem());
  if (row.syntax.problem == CsvRows::Row::Problem::escaped_quote)
    return core::invalid_argument("in " + where + ", " + kEscapedQuoteProblem + " (" + kEscapedQuoteAdvice + ")");
  layout.header = row.cells;
  layout.syntax.padded =
      row.cells.size() > 1 &&
      std::all_of(row.cells.begin() + 1, row.cells.end(), [](auto& cell) { return cell.starts_with(' '); });
  for (std::size_t i = 1; layout.syntax.padded && i < row.cells.size(); ++i) layout.header[i].erase(0, 1);
  layout.names = unique_names(row.cells);
  layout.required_cells = row.filled;
  layout.data_begin = row.end;
  if (std::ranges::any_of(row.cells, [](auto& cell) { return runtime::is_json_number(runtime::trimmed(cell)); }))
    layout.guess = {"csv-header-guessed"_code, where + " contains a number", "if it is data, add ?header=no"};
  if (row.cells.front().starts_with("# ") || row.cells.front().starts_with("#TYPE "))
    layout.guess = {"csv-header-doubtful"_code, where + " looks like a comment",
                    "if it is one, add ?skip=" + std::to_string(row.line)};
  return core::ok();
}

}  // namespace

Result<CsvLayout> detect_layout(std::string_view head, More more, const TextForm& form, Format format,
                                const ReadOptions& options) {
  auto start = find_start(head, form, options.skip);
  FLEXI_TRY(const char configured, parse_delimiter(options.delimiter));
  if (configured != 0 || format == Format::tsv) start.delimiter = configured != 0 ? configured : '\t';
  CsvSyntax syntax{.quotes = options.quotes};
  if (!options.escape.empty())
    syntax.escape = options.escape == "none" ? CsvSyntax::Escape::none : CsvSyntax::Escape::backslash;
  FLEXI_TRY(const auto sample, choose_delimiter(head, more, form, syntax, start));
  syntax.delimiter = sample.delimiter;
  CsvLayout layout{.syntax = syntax, .data_begin = start.offset, .has_quoted_cells = shows_quoting(sample)};
  layout.takes_short_rows = options.short_rows;
  if (sample.rows.empty()) return layout;

  std::size_t index = 0;
  // The width of short rows does not show which line is the header.
  if (options.header && options.skip < 0 && !options.short_rows) {
    FLEXI_TRY(index, find_header(sample));
  }
  const auto& first = sample.rows[index];
  if (first.cells.size() > kMaxColumns)
    return core::invalid_argument("the table has more than " + std::to_string(kMaxColumns) + " columns");
  if (options.header) {
    FLEXI_TRY(read_header(layout, first, form));
    if (options.detect) layout.names = unique_names(with_numbered_repeats(first.cells, NameCase::matters));
  } else {
    layout.required_cells = first.syntax.problem == CsvRows::Row::Problem::unclosed_quote
                                ? std::max<std::size_t>(sample.width, 1)
                                : first.cells.size();
    layout.names = unique_names(std::vector<std::string>(layout.required_cells));
  }
  const auto skipped = "the header is in line " + std::to_string(first.line) + ", and the lines above it are skipped";
  if (index > 0) layout.guess = {"csv-header-guessed"_code, skipped, "to choose, add ?skip=N"};
  if (index == 1 && !first.after_blank && sample.rows.front().cells.size() == 1 && sample.delimiter != ',' &&
      start.delimiter == 0)
    layout.guess = {"csv-header-doubtful"_code, skipped,
                    "to choose, add ?skip=N; if the table has only one column, add ?delimiter=,"};
  if (auto doubt = options.header ? doubt_about_header(sample, index) : std::nullopt) layout.guess = std::move(doubt);
  if (options.columns.empty()) return layout;

  const auto columns = runtime::parse_list(options.columns);
  if (options.header && (columns.size() < first.filled || columns.size() > first.cells.size()))
    return core::invalid_argument("the option columns has " + std::to_string(columns.size()) +
                                  " names, but the header has " + std::to_string(first.filled));
  layout.names = unique_names(columns);
  layout.required_cells = columns.size();
  return layout;
}

}  // namespace flexi::formats
