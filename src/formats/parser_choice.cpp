// SPDX-License-Identifier: Apache-2.0
#include "formats/parser_choice.hpp"

#include <algorithm>

#include "formats/csv_parser.hpp"
#include "formats/detected_format.hpp"
#include "formats/foreign_formats.hpp"
#include "formats/guessed_charset.hpp"
#include "formats/json/items_parser.hpp"
#include "formats/json/wrapper.hpp"
#include "formats/registry.hpp"
#include "formats/sqlite_header.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_format.hpp"

namespace flexi::formats {

using core::Result;
using namespace std::string_view_literals;

namespace {

/// The first lines, decoded.
std::vector<std::string> first_lines(std::string_view head, const TextForm& form, std::size_t count) {
  std::vector<std::string> lines;
  std::string buffer;
  for (head.remove_prefix(form.start.mark_bytes); lines.size() < count && !head.empty();) {
    const auto line = head.substr(0, form.find_line_end(head, 0));
    lines.emplace_back(runtime::trimmed(form.decode(line, buffer).value_or("")));
    head.remove_prefix(line.size());
  }
  return lines;
}

bool looks_like_table(const std::vector<std::string>& lines) {
  if (lines.size() < 3 || lines.front().find_first_of("0123456789{[=:") != std::string::npos) return false;
  return std::ranges::any_of(",;\t"sv, [&](char delimiter) {
    const auto count = std::ranges::count(lines.front(), delimiter);
    return count > 0 &&
           std::ranges::all_of(lines, [&](auto& line) { return std::ranges::count(line, delimiter) == count; });
  });
}

/// What a text that is read as lines seems to be.
Format apparent_format(std::string_view head, const TextForm& form, std::string_view path) {
  const auto lines = first_lines(head, form, 3);
  const auto first = lines.empty() ? "" : lines.front();
  if (first == "[" || first == "{" || (first.starts_with("[{") && (lines.size() == 1 || !first.ends_with(']'))))
    return Format::json;
  if (is_table(format_of_path(path))) return format_of_path(path);
  return looks_like_table(lines) ? Format::csv : Format::lines;
}

bool is_all_there(const TextHead& text) { return text.more == More::none || text.bytes.size() >= kHeadBytes; }

core::Diagnostic wrapper_hint(const json::Path& list) {
  const auto path = json::path_text(list);
  return {"json-wrapped"_code, "the list " + path + " is not divided into rows",
          "for a row for each of its items, add ?items=" + path};
}

/// Sets no parser unless the rows are within an object.
Result<void> choose_items(ParserChoice& choice, const TextHead& text) {
  json::ItemsChoice items{.path = json::parse_path(text.options.items),
                          .is_guessed = text.options.items.empty(),
                          .resumes = text.resumes,
                          .names_values = text.options.detect};
  if (items.is_guessed) {
    const auto wrapper = json::Wrapper::of(text.bytes, choice.form);
    if (wrapper.lists.empty()) return core::ok();
    items.path = wrapper.lists.front();
    items.must_be_only_list = wrapper.has_plain_values;
    choice.guess = wrapper_hint(items.path);
    if (!text.options.detect || wrapper.is_record) return core::ok();
    if (wrapper.lists.size() > 1) return core::invalid_argument(json::ambiguous_lists(wrapper.lists));
    choice.guess = json::guessed_list_note(items.path);
  }
  if (!items.path.empty()) choice.parser = json::make_items_parser(choice.form, std::move(items));
  return core::ok();
}

}  // namespace

std::optional<core::FileHeader> ParserChoice::header(Format kind, const ReadOptions& options) const {
  if (is_table(kind) && options.header) return columns;
  if (kind == Format::json && !has_json) return core::FileHeader();
  return std::nullopt;
}

Result<void> choose_table(ParserChoice& choice, const TextHead& text) {
  const auto& [head, more, format, options, path, resumes] = text;
  const bool is_whole = head.size() < kHeadBytes;
  if (options.charset.empty()) choice.form.likely_charset = guess_charset(head, choice.form);
  const bool may_guess = options.detect && !choice.form.likely_charset.empty();
  if (may_guess && !is_all_there(text) && more == More::coming) return core::ok();
  const bool is_guessed = may_guess && choice.form.likely_charset == kWesternCharset;
  if (is_guessed) choice.form.charset = kWesternCharset;
  FLEXI_TRY(auto layout, detect_layout(head, is_whole ? more : More::coming, choice.form, format, options));
  if (layout.names.empty() && !is_whole)
    return core::invalid_argument(
        "the first row does not end within 256 KiB: is this a CSV file, and are its quotes closed?");
  const bool has_row = choice.form.find_line_end(head, layout.data_begin) != head.npos;
  if (layout.names.empty() || (!has_row && is_whole && more != More::none)) return core::ok();
  choice.data_begin = layout.data_begin;
  choice.guess = layout.guess;
  choice.columns = layout.names;
  if (options.cells.decimal.empty() && layout.may_have_decimal_commas())
    choice.cell_format += runtime::cell_format_of({.decimal = "strict"});
  FLEXI_TRY(choice.parser, make_csv_parser(choice.form, std::move(layout), options));
  if (is_guessed) choice.parser = with_charset_check(std::move(choice.parser));
  return core::ok();
}

Result<void> choose_json(ParserChoice& choice, const TextHead& text) {
  const auto& [head, more, format, options, path, resumes] = text;
  const bool has_value =
      head.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv) < head.size() - (choice.form.unit_bytes() - 1);
  choice.has_json = has_value;
  if (!is_all_there(text) && (!has_value || options.detect)) return core::ok();
  if (options.charset.empty()) choice.form.likely_charset = guess_charset(head, choice.form);
  FLEXI_TRY(choose_items(choice, text));
  if (!choice.parser) choice.parser = make_json_parser(choice.form, head, resumes);
  return core::ok();
}

Result<void> choose_lines(ParserChoice& choice, const TextHead& text) {
  const auto& [head, more, format, options, path, resumes] = text;
  // In logs and pipes, lone CRs usually redraw a progress line.
  const bool has_feed = head.contains('\n');
  if (has_feed && (options.follow || path == "-")) choice.form.line_end = '\n';
  if (!has_feed && !is_all_there(text) && (options.follow || more == More::coming || choice.form.line_end != '\r'))
    return core::ok();
  choice.parser = options.multiline == "no" ? make_line_parser(choice.form)
                                            : make_multiline_parser(choice.form, options.multiline == "time");
  const auto apparent = options.format == "lines" ? Format::lines : apparent_format(head, choice.form, path);
  if (apparent != Format::lines)
    choice.guess = {"format-doubtful"_code,
                    "it looks like " + std::string(apparent == Format::json ? "JSON" : "CSV") +
                        ", but is read line by line",
                    "add ?format=" + std::string(name_of(apparent)) + ", or ?format=lines to silence this"};
  else if (options.format == "auto" && extension_of(path) == "geojson") choice.guess = wrapper_hint({"features"});
  return core::ok();
}

Result<ParserChoice> choose_parser(std::string_view head, More more, Format format, const ReadOptions& options,
                                   std::string_view path, bool resumes) {
  if (head.starts_with(kSqliteHeader)) return core::invalid_argument(kIsSqliteDatabase);
  if (options.format == "auto") {
    FLEXI_TRY(check_extension(path));
  }
  const bool may_detect =
      (options.detect || !options.items.empty()) && (options.format == "auto" || options.format.empty());
  if ((options.format == "auto" || may_detect) && !resumes && is_binary_input(head, path))
    return core::invalid_argument("it has a binary format that is not supported: convert it to Parquet, CSV or JSON "
                                  "(a pipe needs its ?format=; to read any file as text, add ?format=lines)");
  ParserChoice choice{.form = TextForm::of(head, options.charset)};
  choice.data_begin = choice.form.start.mark_bytes;
  choice.cell_format = runtime::cell_format_of(options.cells);
  const auto* row = options.format == "auto" ? &record_format_of_path(path) : &record_format(options.format, format);
  TextHead text{.bytes = head, .more = more, .kind = row->kind, .options = options, .path = path, .resumes = resumes};
  if (may_detect && (row->kind == Format::lines || (row->kind == Format::jsonl && !options.items.empty()))) {
    if (options.items.empty() && !is_all_there(text)) return choice;
    row = &record_format({}, detected_format(head, path, options));
  }
  choice.format = text.kind = row->kind;
  FLEXI_TRY(row->choose(choice, text));
  return choice;
}

}  // namespace flexi::formats
