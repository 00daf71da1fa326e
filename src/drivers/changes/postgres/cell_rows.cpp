// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/cell_rows.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/bytes.hpp"
#include "core/timestamp.hpp"
#include "drivers/changes/postgres/binary_cells.hpp"

namespace flexi::drivers::changes {

namespace {

constexpr unsigned kArrayColumn = 1, kKeyColumn = 2;

core::Error damaged_cells() { return core::internal(kDamagedCells); }

}  // namespace

std::string CellLayout::str() const {
  std::string out;
  core::append_varint(out, static_cast<unsigned>(encoding));
  core::append_varint(out, lsn);
  core::append_varint(out, static_cast<std::uint64_t>(core::to_unix_micros(time)));
  core::append_sized(out, event.source);
  for (std::size_t i = 0; i < event.fields.size(); ++i) {
    const auto& field = event.fields[i];
    core::append_sized(out, field.column.name);
    core::append_varint(out, field.column.type);
    core::append_sized(out, native_types.at(i));
    core::append_varint(out, static_cast<unsigned>(field.type.kind));
    core::append_varint(out, (field.type.is_array ? kArrayColumn : 0) | (field.is_key ? kKeyColumn : 0));
  }
  return out;
}

std::optional<CellLayout> CellLayout::parse(std::string_view stored) {
  constexpr std::uint64_t kMaxMicros = std::numeric_limits<std::int64_t>::max() / 1000;
  core::ByteReader in(stored);
  const auto encoding = in.varint();
  const auto lsn = in.varint();
  const auto micros = in.varint();
  if (encoding > static_cast<unsigned>(CellEncoding::binary_row) || micros > kMaxMicros) return std::nullopt;
  CellLayout layout{.encoding = static_cast<CellEncoding>(encoding),
                    .lsn = lsn,
                    .time = core::from_unix_micros(static_cast<std::int64_t>(micros))};
  layout.event.source = in.sized();
  while (in.remaining() > 0) {
    RelationColumn column{.name = std::string(in.sized())};
    column.type = static_cast<std::uint32_t>(in.varint());
    layout.native_types.emplace_back(in.sized());
    const auto kind = in.varint();
    const auto flags = in.varint();
    if (kind > static_cast<unsigned>(ValueType::Kind::timestamp)) return std::nullopt;
    const ValueType type{.kind = static_cast<ValueType::Kind>(kind), .is_array = (flags & kArrayColumn) != 0};
    layout.event.add(column, type, (flags & kKeyColumn) != 0);
  }
  if (in.failed()) return std::nullopt;
  return layout;
}

bool CellLayout::split(std::string_view row, Tuple& cells, std::string& buffer) const {
  if (encoding == CellEncoding::binary) return split_binary_row(row, event.fields, native_types, cells, buffer);
  split_copy_line(row, cells, buffer);
  return cells.size() == event.fields.size();
}

core::Result<core::Record> CellRenderer::render(std::string_view layout, std::string_view row) {
  if (layout != stored_layout_) {
    auto parsed = CellLayout::parse(layout);
    if (!parsed) return damaged_cells();
    layout_ = std::move(*parsed);
    stored_layout_ = layout;
    row_text_ = {};
    if (layout_.is_plain_row())
      for (const auto& field : layout_.event.fields) row_text_.add_column(field.column.name, field.column.type);
  }
  if (layout_.is_plain_row()) return render_plain_row(row);
  if (!layout_.split(row, cells_, buffer_)) return damaged_cells();
  return text_.write(layout_.event, {.after = &cells_, .lsn = layout_.lsn, .time = layout_.time});
}

core::Result<core::Record> CellRenderer::render_plain_row(std::string_view row) {
  row.remove_prefix(std::min(row.size(), sizeof(std::uint16_t)));  // the count of its fields
  if (layout_.event.fields.empty() || !row_text_.read(row) || !row.empty()) return damaged_cells();
  return core::Record{.value = row_text_.text()};
}

}  // namespace flexi::drivers::changes
