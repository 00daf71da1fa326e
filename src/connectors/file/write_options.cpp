// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/write_options.hpp"

#include "connectors/file/byte_input.hpp"
#include "formats/csv_layout.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::detect_layout;
using formats::Format;
using formats::is_table;
using formats::kHeadBytes;
using formats::LineEncoder;
using formats::More;
using formats::TextForm;

void WriteOptions::describe(runtime::OptionVisitor& v) {
  EncodeOptions::describe(v);
  v.field("max_bytes", max_bytes, "Start a new file at this size; 0: never", {.least = 1024, .or_zero = true});
  v.field("daily", daily, "Start a new file each day");
  v.field("once", once, "Keep a journal beside the file, so that no message is written twice");
}

Result<void> WriteOptions::adopt(std::string_view head, LineEncoder& encoder) const {
  const auto form = TextForm::of(head);
  if (form.start.encoding != runtime::Encoding::utf8)
    return core::unavailable("is UTF-16, but messages are written as UTF-8: name another file");
  if (encoder.format == Format::json && !head.empty() && !head.starts_with('['))
    return core::unavailable("holds something other than a JSON array: name another file, or add ?format=jsonl");
  if (is_table(encoder.format) && !runtime::is_utf8(head.substr(0, head.rfind('\n') + 1)))
    return core::unavailable("is not UTF-8, but messages are written as UTF-8: name another file");
  if (!is_table(encoder.format) || !header) return core::ok();
  const auto layout = detect_layout(head, head.size() < kHeadBytes ? More::none : More::coming, form, encoder.format,
                                    {.delimiter = delimiter, .skip = 0});
  if (!layout) return core::unavailable("can't be appended to: " + layout.error().message);
  auto names = layout.value().names;
  if (names.empty()) return core::ok();
  names.resize(layout.value().required_cells);
  encoder.table.names = std::move(names);
  encoder.table.delimiter = layout.value().syntax.delimiter;
  return core::ok();
}

}  // namespace flexi::connectors::file
