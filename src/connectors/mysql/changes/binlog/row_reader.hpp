// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "connectors/mysql/changes/binlog/event.hpp"
#include "connectors/mysql/changes/binlog/table_map.hpp"

namespace flexi::connectors::mysql::binlog {

/// The stored bytes of each column, without their length. Empty: NULL, or not logged.
using RowImage = std::vector<std::optional<std::string_view>>;

/// Splits an insert, update or delete event into rows and cells.
/// Lifetime/threads: the table map and the event's body outlive it
class RowReader {
 public:
  RowReader(const TableMap& map, const Event& event);

  /// Whether each image of this event has the column's whole value.
  bool has_column(std::size_t index) const;
  /// Fills the images that this kind of event has.
  /// @return false: there are no more rows
  core::Result<bool> next(RowImage& before, RowImage& after);

 private:
  void read_image(std::string_view present, RowImage& row);

  const TableMap& map_;
  const Event::Kind kind_;
  WireReader in_;
  const std::uint64_t column_count_;
  const std::string_view before_columns_, after_columns_;  ///< bitmaps
};

}  // namespace flexi::connectors::mysql::binlog
