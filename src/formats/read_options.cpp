// SPDX-License-Identifier: Apache-2.0
#include "formats/read_options.hpp"

#include "formats/container_formats.hpp"
#include "formats/csv_parser.hpp"
#include "formats/registry.hpp"
#include "formats/text_lines.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"

namespace flexi::formats {

void ReadOptions::describe(runtime::OptionVisitor& v) {
  v.field("follow", follow, "Wait for more lines and new files, as tail -F does");
  static const auto format_help = readable_format_names() + " (by each file's extension); the default is lines";
  v.field("format", format, format_help, {.one_of = readable_format_names().c_str()});
  v.field("charset", charset, "The encoding, such as windows-1252; UTF-8 and UTF-16 are detected");
  v.field("multiline", multiline,
          "Logs: no, or yes, which keeps a stack trace with the line before it, or time, which starts a message only "
          "at a line with a time of day",
          {.one_of = "no, yes, time"});
  v.field("delimiter", delimiter, "CSV: the character between cells, or tab; detected by default");
  v.field("header", header, "CSV and xlsx: whether the first row names the columns");
  v.field("skip", skip, "CSV and xlsx: the number of lines above the table; -1 detects a title",
          {.least = -1, .most = 1000});
  v.field("columns", columns, "CSV and xlsx: column names, separated by commas, which replace those of the header");
  v.field("quotes", quotes, "CSV: whether cells may be quoted; with no, quotation marks are ordinary characters");
  v.field("escape", escape,
          "CSV: whether a backslash escapes quotes and backslashes in a quoted cell; by default, a row that seems to "
          "do so is refused",
          {.one_of = "backslash, none"});
  v.field("short_rows", short_rows, "CSV: whether a row may leave out its last cells, which are then null");
  v.field("empty", empty, "CSV: an empty cell without quotes is text, or null; the latter is the default of sync",
          {.one_of = "text, null"});
  v.field("types", types,
          "CSV and xlsx: typed columns, as in total:number,paid:boolean; the types are text, number, integer, boolean, "
          "date and "
          "json");
  cells.describe(v);
  v.field("items", items, "JSON: the array whose elements are the rows, such as $.data; $ keeps each object whole");
  describe_tables(v);
}

void ReadOptions::describe_tables(runtime::OptionVisitor& v) {
  v.field("detect", detect,
          "Look for a table in a file that would otherwise be lines or one message; the default of sync and inspect");
  v.field("sheet", sheet, "xlsx: the name of the sheet, or * for all that are visible");
  v.field("member", member, "zip: the file in the archive, or a pattern; by default, all files with data");
  v.field("contents", contents, "xlsx and zip: read the names of the sheets and files instead of their rows");
  v.field("max_unpacked_bytes", max_unpacked_bytes,
          "xlsx and zip: the limit for a file's unpacked size; 0: 200 times its size, but at least 256 MiB",
          {.least = 1, .most = std::int64_t{1} << 50, .or_zero = true});
}

core::Result<void> ReadOptions::check() const {
  const auto name = runtime::in_lower_case(charset);
  if (!name.empty() && !encoding_named(name) && !runtime::is_one_byte_charset(name) &&
      !runtime::is_many_byte_charset(name))
    return core::invalid_argument(
        "the charset " + charset +
        " is unknown: use a name such as iso-8859-1 or windows-1252; UTF-8 and UTF-16 are detected");
  FLEXI_TRY(parse_delimiter(delimiter));
  FLEXI_TRY(parse_cell_types(types));
  const bool has_csv_options =
      !(delimiter + escape + columns + types + cells.dates + cells.decimal + cells.null).empty() || !header ||
      !quotes || short_rows || skip >= 0;
  const auto* container = container_format(format, {});
  const bool may_have_any_format =
      format == "auto" || (format.empty() && detect) || (container && container->has_tables);
  if (!items.empty() && !may_have_any_format && !format.empty() && format_named(format, {}) != Format::json)
    return core::invalid_argument("option items applies only to JSON: add format=json");
  if (has_csv_options && !may_have_any_format && !is_table(format_named(format, {})))
    return core::invalid_argument("has options for CSV, but another format: add format=csv");
  if (multiline != "no" && record_format(format).choose != choose_lines && format != "docker" && format != "cri")
    return core::invalid_argument("option multiline applies only to lines, docker and cri");
  return cells.check();
}

}  // namespace flexi::formats
