// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "formats/avro/json_tree.hpp"
#include "formats/file_writer.hpp"
#include "rows/inference.hpp"
#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/values/converter.hpp"

namespace flexi::formats::avro {

/// A parsed record that is to be written.
struct Row {
  const JsonValue* value = nullptr;
  const rows::Schema* table = nullptr;          ///< null: it has no declared types
  const runtime::CellOptions* cells = nullptr;  ///< null: its strings are not CSV cells
  tables::Converter* converter = nullptr;       ///< for its cells
};

class RowParser {
 public:
  /// @return a view of the record, valid until the next call; invalid_argument
  core::Result<Row> parse(const rows::Row& record);

 private:
  rows::RowParser fields_;
  rows::RowRenderer renderer_;
  JsonTree tree_;
  tables::Converter converter_;
};

/// What a CSV cell means.
class Cell {
 public:
  Cell(const JsonValue& cell, const runtime::CellOptions& options);
  rows::Type type() const { return inferred_.type.type; }
  /// Views this object.
  JsonValue value() const;

 private:
  const JsonValue& cell_;
  rows::InferredValue inferred_;
};

}  // namespace flexi::formats::avro
