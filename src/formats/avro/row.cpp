// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/row.hpp"

namespace flexi::formats::avro {

core::Result<Row> RowParser::parse(const rows::Row& record) {
  // A field that is stored as JSON text keeps the escapes that its JSON file had.
  const bool was_json = record.schema.empty() && !record.is_csv_row;
  const bool is_unpacked = record.is_packed() && !was_json && fields_.parse(record);
  const auto* value = is_unpacked ? tree_.assemble(fields_.members()) : tree_.parse(renderer_.json(record));
  if (!value)
    return core::invalid_argument("the message can't be written as Avro: it " + std::string(JsonTree::kRefusal));
  FLEXI_TRY(converter_.begin_row(record));
  return Row{.value = value,
             .table = converter_.source(),
             .cells = record.is_csv_row ? &converter_.cells() : nullptr,
             .converter = &converter_};
}

Cell::Cell(const JsonValue& cell, const runtime::CellOptions& options)
    : cell_(cell),
      inferred_(rows::infer_value({.name = cell.name, .kind = runtime::JsonMember::Kind::string, .text = cell.text},
                                  true, options)) {}

JsonValue Cell::value() const {
  auto typed = cell_;
  if (inferred_.type.is_rewritten) typed.text = inferred_.rewritten;
  if (type() == rows::Type::other) typed.kind = JsonValue::Kind::null;
  if (type() == rows::Type::boolean) typed.kind = JsonValue::Kind::boolean;
  if (type() == rows::Type::integer || type() == rows::Type::decimal) typed.kind = JsonValue::Kind::number;
  return typed;
}

}  // namespace flexi::formats::avro
