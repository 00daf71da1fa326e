// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/write_options.hpp"

#include "connectors/file/byte_input.hpp"
#include "formats/csv_layout.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::check_extension;
using formats::detect_layout;
using formats::Format;
using formats::format_named;
using formats::format_of_path;
using formats::is_table;
using formats::kFormatNames;
using formats::kHeadBytes;
using formats::LineEncoder;
using formats::More;
using formats::parse_delimiter;
using formats::TextForm;

void WriteOptions::describe(runtime::OptionVisitor& v) {
  v.field("format", format, "lines (the default), jsonl, json (an array), csv, tsv, or auto: by the extension", {.one_of = kFormatNames});
  v.field("max_bytes", max_bytes, "Start a new file at this size; 0: never", {.least = 1024, .or_zero = true});
  v.field("daily", daily, "Start a new file each day");
  v.field("once", once, "Keep a journal beside the file, so that no message is written twice");
  v.field("delimiter", delimiter, "CSV: the character between cells, or tab; by default a comma, or that of the existing file");
  v.field("header", header, "CSV: whether the first row names the columns");
  v.field("columns", columns, "CSV: the columns of a new file, separated by commas; by default the fields of the first message");
  v.field("escape_formulas", escape_formulas, "CSV: put an apostrophe before text that a spreadsheet would run as a formula");
  v.field("bom", bom, "CSV: start a new file with a byte-order mark, by which Excel recognises UTF-8");
}

Result<LineEncoder> WriteOptions::make_encoder(std::string_view path) const {
  if (format == "auto") {
    FLEXI_TRY(check_extension(path));
  }
  LineEncoder encoder{.format = format_named(format, path), .has_header = header, .has_bom = bom};
  if (format.empty() && format_of_path(path) == Format::jsonl) encoder.format = Format::jsonl;
  if (!is_table(encoder.format) && (!delimiter.empty() || !columns.empty() || !header || !escape_formulas || bom))
    return core::invalid_argument("has options for CSV, but another format: add format=csv");
  FLEXI_TRY(const char configured, parse_delimiter(delimiter));
  encoder.table = {runtime::parse_list(columns), configured != 0 ? configured : encoder.format == Format::tsv ? '\t' : ',', escape_formulas};
  return encoder;
}

Result<void> WriteOptions::adopt(std::string_view head, LineEncoder& encoder) const {
  const auto form = TextForm::of(head);
  if (form.start.encoding != runtime::Encoding::utf8) return core::unavailable("is UTF-16, but messages are written as UTF-8: name another file");
  if (encoder.format == Format::json && !head.empty() && !head.starts_with('['))
    return core::unavailable("holds something other than a JSON array: name another file, or add ?format=jsonl");
  if (is_table(encoder.format) && !runtime::is_utf8(head.substr(0, head.rfind('\n') + 1)))
    return core::unavailable("is not UTF-8, but messages are written as UTF-8: name another file");
  if (!is_table(encoder.format) || !header) return core::ok();
  const auto layout = detect_layout(head, head.size() < kHeadBytes ? More::none : More::coming, form, encoder.format, {.delimiter = delimiter, .skip = 0});
  if (!layout) return core::unavailable("can't be appended to: " + layout.error().message);
  auto names = layout.value().names;
  if (names.empty()) return core::ok();
  names.resize(layout.value().required_cells);
  encoder.table.names = std::move(names);
  encoder.table.delimiter = layout.value().syntax.delimiter;
  return core::ok();
}

}  // namespace flexi::connectors::file
