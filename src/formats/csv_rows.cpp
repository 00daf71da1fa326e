// SPDX-License-Identifier: Apache-2.0
#include "formats/csv_rows.hpp"

#include <algorithm>

#include "runtime/text/byte_search.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

bool is_blank_cell(std::string_view cell) {
  return std::ranges::all_of(cell, [](char c) { return c == ' ' || c == '\t'; });
}

std::size_t filled_width(const std::vector<std::string_view>& cells) {
  auto width = cells.size();
  while (width > 0 && is_blank_cell(cells[width - 1])) --width;
  return width;
}

bool CsvRows::is_quoted_empty(std::size_t index) const { return std::ranges::binary_search(quoted_empty_, index); }

CsvRows::Row CsvRows::next(std::string_view text, More more) {
  auto& [position, searched, first_line_bytes, row] = scan_;
  for (;;) {
    const bool in_quotes = position > 0;
    auto end = form_.find_line_end(text, searched);
    if (end == text.npos) {
      const bool at_line_start = position == text.size();
      if (in_quotes && more != More::coming && (at_line_start || text.size() > kMaxRecordBytes))
        return reject_first_line();
      searched = text.size() - text.size() % form_.unit_bytes();
      if (more != More::none || at_line_start) return {};
      end = text.size();
      row.unterminated = true;
    }
    row.line_ends += !row.unterminated;
    const auto raw = text.substr(position, end - position);
    const auto decoded = form_.decode(raw, decoded_);
    const auto whole = decoded.value_or(raw);
    const bool is_plain = !runtime::has_byte(whole, [](auto bytes) { return (bytes > 0x7f) | (bytes == '"'); });
    if (!decoded || (!is_plain && !runtime::is_utf8(whole))) row.problem = Row::Problem::encoding;
    auto line = form_.without_line_end(whole);
    while (line.ends_with('\r')) line.remove_suffix(1);  // CR LF written in Windows' text mode is CR CR LF
    if (!in_quotes && (is_plain || !syntax_.quotes || !line.contains('"'))) {
      split_plain(line);
      return finish(end);
    }
    if (!in_quotes && split_quoted(line)) return finish(end);

    if (!in_quotes) {
      first_line_bytes = end;
      content_.clear();
      ends_.clear();
      quoted_empty_.clear();
    }
    const auto result = add_line(line, whole.substr(line.size()), in_quotes);
    if (result == LineResult::malformed || (result == LineResult::continues && row.unterminated))
      return reject_first_line();
    position = searched = end;
    if (result == LineResult::continues) continue;
    cells_.clear();
    for (std::size_t begin = 0; const auto cell_end : ends_) {
      cells_.push_back(std::string_view(content_).substr(begin, cell_end - begin));
      begin = cell_end;
    }
    return finish(end);
  }
}

void CsvRows::split_plain(std::string_view line) {
  cells_.clear();
  quoted_empty_.clear();
  const char *begin = line.data(), *const end = begin + line.size();
  runtime::for_each_occurrence(line, syntax_.delimiter, [&](const char* at) {
    if (at < begin || cells_.size() > max_cells_) return;
    cells_.emplace_back(begin, at);
    const bool has_padding = syntax_.padded && at + 1 != end && at[1] == ' ';
    begin = at + (has_padding ? 2 : 1);
  });
  cells_.emplace_back(begin, end);
}

bool CsvRows::split_quoted(std::string_view line) {
  if (syntax_.padded || syntax_.escape == CsvSyntax::Escape::backslash) return false;
  cells_.clear();
  content_.clear();
  quoted_empty_.clear();
  content_.reserve(line.size());  // so that its cells do not move
  while (cells_.size() <= max_cells_) {
    const auto opening = line.starts_with('"') ? 0 : line.find('"');
    const char* begin = line.data();
    runtime::for_each_occurrence(line.substr(0, opening), syntax_.delimiter, [&](const char* at) {
      if (cells_.size() <= max_cells_) cells_.emplace_back(begin, at);
      begin = at + 1;
    });
    if (opening == line.npos) {
      cells_.emplace_back(begin, line.end());
      break;
    }
    auto end = line.find('"', opening + 1);
    if (begin != &line[opening] || end == line.npos) return false;
    ++end;
    if (line.substr(end).starts_with('"')) {
      const auto content_begin = content_.size();
      end = append_quoted(line, opening + 1);
      cells_.push_back(std::string_view(content_).substr(content_begin));
    } else {
      if (end == opening + 2) quoted_empty_.push_back(cells_.size());
      cells_.emplace_back(begin + 1, &line[end - 1]);
    }
    if (end == line.size()) break;
    if (end == line.npos || line[end] != syntax_.delimiter) return false;
    line.remove_prefix(end + 1);
  }
  return cells_.size() <= max_cells_;
}

std::size_t CsvRows::append_quoted(std::string_view line, std::size_t from) {
  for (;;) {
    const auto quote =
        syntax_.escape == CsvSyntax::Escape::backslash ? line.find_first_of("\"\\", from) : line.find('"', from);
    content_.append(line.substr(from, quote - from));
    if (quote == line.npos) return quote;
    if (line[quote] == '\\') {
      const bool escapes = quote + 1 < line.size() && (line[quote + 1] == '"' || line[quote + 1] == '\\');
      content_ += line[quote + escapes];
      from = quote + escapes + 1;
      continue;
    }
    if (quote + 1 == line.size() || line[quote + 1] != '"') return quote + 1;
    content_ += '"';
    from = quote + 2;
  }
}

CsvRows::LineResult CsvRows::add_line(std::string_view line, std::string_view line_end, bool in_quotes) {
  const bool spans_lines = in_quotes;
  const auto skip_spaces = [&](std::size_t at) {
    while (at < line.size() && (line[at] == ' ' || line[at] == '\t') && line[at] != syntax_.delimiter) ++at;
    return at;
  };
  for (std::size_t begin = 0;; in_quotes = false) {
    if (ends_.size() > max_cells_ && spans_lines) return LineResult::malformed;
    const auto content_begin = content_.size(), first = skip_spaces(begin);
    auto end = line.npos;
    if (in_quotes || (first < line.size() && line[first] == '"')) {
      const auto closed = append_quoted(line, in_quotes ? 0 : first + 1);
      if (closed == line.npos) {
        content_ += line_end;
        return LineResult::continues;
      }
      end = skip_spaces(closed);
      if (end < line.size() && line[end] != syntax_.delimiter) {
        if (in_quotes) return LineResult::malformed;
        if (syntax_.escape == CsvSyntax::Escape::unknown &&
            line.substr(first, closed - first).find("\\\"") != line.npos)
          scan_.row.problem = Row::Problem::escaped_quote;
        content_.resize(content_begin);
        scan_.row.has_stray_quotes = true;
        end = line.npos;
      }
    }
    if (end == line.npos) {
      end = ends_.size() > max_cells_ ? line.size() : std::min(line.find(syntax_.delimiter, begin), line.size());
      content_.append(line.substr(begin, end - begin));
    } else if (!in_quotes && content_.size() == content_begin) {
      quoted_empty_.push_back(ends_.size());
    }
    ends_.push_back(content_.size());
    if (end == line.size()) return LineResult::complete;
    begin = end + (syntax_.padded && line.substr(end + 1).starts_with(' ') ? 2 : 1);
  }
}

CsvRows::Row CsvRows::next_unquoted(std::string_view text) {
  const bool quotes = std::exchange(syntax_.quotes, false);
  const auto row = next(text, More::none);
  syntax_.quotes = quotes;
  return row;
}

CsvRows::Row CsvRows::finish(std::size_t bytes) {
  auto row = std::exchange(scan_, {}).row;
  row.bytes = bytes;
  return row;
}

CsvRows::Row CsvRows::reject_first_line() {
  const bool is_only_line = scan_.position == 0, unterminated = is_only_line && scan_.row.unterminated;
  scan_.row = {.line_ends = unterminated ? 0U : 1U,
               .unterminated = unterminated,
               .problem = Row::Problem::unclosed_quote};
  return finish(scan_.first_line_bytes);
}

}  // namespace flexi::formats
