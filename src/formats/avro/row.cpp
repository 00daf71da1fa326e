// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/row.hpp"

#include "runtime/text/cell_format.hpp"

namespace flexi::formats::avro {

core::Result<Row> RowParser::parse(const FileRecord& record) {
  const auto* value = tree_.parse(record.value);
  if (!value)
    return core::invalid_argument("the message can't be written as Avro: it " + std::string(JsonTree::kRefusal));
  FLEXI_TRY(const auto* table, schemas_.get(record.schema));
  if (record.is_csv_row) cells_ = runtime::with_cell_format({}, record.cell_format);
  return Row{.value = value, .table = table, .cells = record.is_csv_row ? &cells_ : nullptr};
}

Cell::Cell(const JsonValue& cell, const runtime::CellOptions& options)
    : cell_(cell),
      inferred_(tables::infer_value({.name = cell.name, .kind = runtime::JsonMember::Kind::string, .text = cell.text},
                                    true, options)) {}

JsonValue Cell::value() const {
  auto typed = cell_;
  if (inferred_.type.is_rewritten) typed.text = inferred_.rewritten;
  if (type() == tables::Type::other) typed.kind = JsonValue::Kind::null;
  if (type() == tables::Type::boolean) typed.kind = JsonValue::Kind::boolean;
  if (type() == tables::Type::integer || type() == tables::Type::decimal) typed.kind = JsonValue::Kind::number;
  return typed;
}

}  // namespace flexi::formats::avro
