// SPDX-License-Identifier: Apache-2.0
#include "rows/row_renderer.hpp"

#include <atomic>

namespace flexi::rows {

using runtime::JsonMember;

namespace {

std::atomic<std::uint64_t> json_rows = 0;

void append_object(runtime::ByteBuffer& out, std::span<const JsonMember> fields) {
  out += '{';
  for (const auto& field : fields) {
    if (out.size() > 1) out += ',';
    runtime::append_json_string(out, field.name);
    out += ':';
    if (field.kind == JsonMember::Kind::string) runtime::append_json_string(out, field.text);
    else out += field.kind == JsonMember::Kind::null ? "null" : field.text;
  }
  out += '}';
}

}  // namespace

std::uint64_t json_row_count() { return json_rows.load(std::memory_order_relaxed); }
void count_json_rows(std::uint64_t count) { json_rows.fetch_add(count, std::memory_order_relaxed); }

std::string_view RowRenderer::render(const Row& row) {
  if (row.names != rendered_names_) {
    rendered_names_ = row.names;
    writer_ = RowWriter::rendering(row.names);
  }
  count_json_rows(1);
  writer_.begin_row();
  for (const char* at = row.value.data(); at != row.value.data() + row.value.size();) {
    const auto value = PackedValue::take_from(at);
    if (value.kind == PackedKind::text) writer_.add_valid_text(value.bytes);
    else writer_.begin_value().append(value.bytes);
  }
  return writer_.end_row();
}

Row RowRenderer::with_fields(const Row& row, std::span<const JsonMember> fields) {
  auto result = row;
  value_.clear();
  if (row.is_packed()) {
    pack_names(names_, fields, &JsonMember::name);
    result.names = names_;
    for (const auto& field : fields) {
      const auto text = field.kind == JsonMember::Kind::null ? "null" : field.text;
      PackedValue{static_cast<PackedKind>(field.kind), text}.append_to(value_);
    }
    value_.room(kRowPadding);
  } else {
    append_object(value_, fields);
  }
  result.value = value_.view();
  return result;
}

}  // namespace flexi::rows
