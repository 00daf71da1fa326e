// SPDX-License-Identifier: Apache-2.0
#include "rows/row_writer.hpp"

#include <cstdint>
#include <utility>

#include "runtime/text/json.hpp"

namespace flexi::rows {

std::string json_label(std::string_view name, LabelStyle style) {
  std::string label = style.is_spaced ? ", " : ",";
  if (style.is_first) label = "{";
  runtime::append_json_string(label, name);
  return label + (style.is_spaced ? ": " : ":");
}

RowWriter::RowWriter(std::span<const std::string> names, RowEncoding encoding) {
  if (encoding == RowEncoding::packed) {
    pack_names(names_, names, std::identity());
    return;
  }
  for (const auto& name : names) add_label(json_label(name, {}));
}

RowWriter RowWriter::rendering(std::string_view packed_names) {
  const auto names = unpack_names(packed_names);
  const bool is_spaced = !names.empty() && names.back().end() != packed_names.end();
  RowWriter writer;
  for (const auto name : names)
    writer.add_label(json_label(name, {.is_first = writer.labels_.empty(), .is_spaced = is_spaced}));
  return writer;
}

void RowWriter::add_label(std::string label) {
  const auto size = label.size();
  label.append(kLabelStride, '\0');
  labels_.push_back({.padded = std::move(label), .size = size});
}

bool RowWriter::add_checked_text(std::string_view text) {
  if (runtime::is_utf8(text)) {
    add_valid_text(text);
    return true;
  }
  runtime::append_json_string(begin_value(), text);
  end_value();
  return false;
}

void RowWriter::insert_long_length() {
  const auto size = static_cast<std::uint32_t>(out_.size() - value_start_);
  char* const value = out_.room(sizeof size) - size;
  std::memmove(value + sizeof size, value, size);
  value[-1] = static_cast<char>(kLongLength);
  std::memcpy(value, &size, sizeof size);
  out_.end_at(value + sizeof size + size);
}

}  // namespace flexi::rows
