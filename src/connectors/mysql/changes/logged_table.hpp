// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <vector>

#include "connectors/mysql/changes/binlog/row_reader.hpp"
#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// Converts the row images of one table map to the cells that a SELECT would give.
/// The definition adds what the log lacks, such as the key and MariaDB's JSON, UUID and INET types.
class LoggedTable {
 public:
  /// Reusable storage.
  struct Row {
    std::vector<std::string> texts;
    std::vector<Cell> cells;
  };

  /// @param name of a table in the position
  static core::Result<LoggedTable> of(Capture& capture, const std::string& name, const binlog::TableMap& map);

  const RowLayout& layout() const { return layout_; }
  bool matches_definition() const { return matches_definition_; }
  bool is_complete_in(const binlog::RowReader& rows) const;
  core::Result<std::span<const Cell>> convert(Capture& capture, const binlog::RowImage& image, Row& row) const;

 private:
  struct Field {
    std::size_t index;
    binlog::LoggedColumn logged;
    const Charset* charset = nullptr;  ///< null: the value needs no conversion
  };

  explicit LoggedTable(RowLayout layout) : layout_(std::move(layout)) {}

  RowLayout layout_;
  std::vector<Field> fields_;
  bool matches_definition_ = false;
};

}  // namespace flexi::connectors::mysql::changes
