// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows that stay as COPY has sent them (core::Origin::has_cells), except for padding (padding.hpp).
//
// Invariant: a row renders as exactly the record that its source would have written instead.
// Format of a layout, in the primitives of core/bytes.hpp: its encoding, LSN, time in microseconds and `source`; then
//   for each column its name, type's OID, native type, ValueType::Kind, and 1 for an array plus 2 for a part of the
//   key. A plain row has its rows::Schema in place of `source`.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "drivers/changes/postgres/event_text.hpp"
#include "drivers/changes/postgres/row_text.hpp"

namespace flexi::drivers::changes {

inline constexpr const char* kDamagedCells = "a stored row is damaged, or was written by a newer release";

/// COPY's formats. The first two stand for events of a snapshot, and the last for a plain row. The numbers are stored.
enum class CellEncoding { text = 0, binary = 1, binary_row = 2 };

/// What the rows of one table have in common.
struct CellLayout {
  CellEncoding encoding = CellEncoding::text;
  EventLayout event{};
  std::vector<std::string> native_types{};  ///< one for each field, as rows::Column::native_type
  std::uint64_t lsn = 0;
  core::Timestamp time{};

  bool is_plain_row() const { return encoding == CellEncoding::binary_row; }
  std::string str() const;
  static std::optional<CellLayout> parse(std::string_view stored);
  /// Of an event. The cells view the row or `buffer`.
  /// @return false: the row does not fit this layout
  bool split(std::string_view row, Tuple& cells, std::string& buffer) const;
};

/// Lifetime/threads: one thread
class CellRenderer {
 public:
  /// @param layout CellLayout::str()
  /// @return the event or plain row, valid until the next call; internal if either is damaged
  core::Result<core::Record> render(std::string_view layout, std::string_view row);
  /// Of the last row, if that was rendered.
  const CellLayout& layout() const { return layout_; }

 private:
  core::Result<core::Record> render_plain_row(std::string_view row);

  std::optional<std::string> stored_layout_;
  CellLayout layout_;
  Tuple cells_;
  std::string buffer_;
  EventText text_;
  RowText row_text_;
};

}  // namespace flexi::drivers::changes
