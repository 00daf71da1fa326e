// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/debezium_table.hpp"

#include "core/timestamp.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

core::Result<std::shared_ptr<const DebeziumTable>> DebeziumTable::of(Catalog& catalog, const std::string& database,
                                                                     const CapturedTable& table,
                                                                     const RowLayout& layout) {
  DebeziumTable made(drivers::changes::Envelope("postgresql", database, table.schema, table.name));
  for (const auto& field : layout.fields) {
    FLEXI_TRY(auto type, DebeziumType::of(catalog, field.column.type, field.column.modifier));
    made.fields_.push_back({.name = field.column.name,
                            .type = std::move(type),
                            .is_key = field.is_key,
                            .is_optional = !field.is_key});
  }
  made.write_schemas();
  return std::make_shared<const DebeziumTable>(std::move(made));
}

void DebeziumTable::write_schemas() {
  drivers::changes::SchemaFields key, row, rows, source;
  runtime::JsonWriter key_names;
  key_names.begin_array();
  for (const auto& field : fields_) {
    row.add(field.name, field.type.schema, field.is_optional);
    if (!field.is_key) continue;
    key.add(field.name, field.type.key_schema, field.is_optional);
    key_names.value(field.name);
  }
  for (const auto* name : {"before", "after"})
    rows.optional(name, drivers::changes::struct_type(topic() + ".Value", row.list));
  for (const auto* name : {"txId", "lsn", "xmin", "ordinal"})
    source.optional(name, drivers::changes::schema_type("int64"));
  key_start_ = key.list.empty() ? "" : envelope_.key_start(key);
  value_start_ = envelope_.value_start(rows, source, key_names.end_array().take());
}

void DebeziumTable::append_row(std::string& out, const Tuple& row, bool only_key,
                               std::vector<std::size_t>& misfits) const {
  for (std::size_t i = 0; i < fields_.size(); ++i) {
    const auto& field = fields_[i];
    if (only_key && !field.is_key) continue;
    std::string json;
    if (row[i].kind == TupleCell::Kind::text) json = field.type.encode(row[i].text).value_or("");
    else if (row[i].kind == TupleCell::Kind::unchanged) json = field.type.unavailable;
    else if (field.is_optional) json = "null";
    if (json.empty()) misfits.push_back(i);
    runtime::append_json_string(out, field.name);
    out.append(":").append(json).append(",");
  }
  if (out.back() == ',') out.pop_back();
  out += '}';
}

void DebeziumTable::write(const RowEvent& event, std::string& key, std::string& value) const {
  std::vector<std::size_t> misfits;
  value = value_start_;
  for (const auto& [member, row] : {std::pair("\"before\":", event.before), std::pair(",\"after\":", event.after)}) {
    value.append(member).append(row ? "{" : "null");
    if (row) append_row(value, *row, false, misfits);
  }
  if (!misfits.empty()) {
    auto widened = *this;
    for (const auto index : misfits) {
      widened.fields_[index].type = DebeziumType::text();
      widened.fields_[index].is_optional = true;
    }
    widened.write_schemas();
    return widened.write(event, key, value);
  }
  const auto micros = core::to_unix_micros(event.time);
  const auto unless_snapshot = [&event](std::uint64_t number) {
    return event.transaction == 0 ? "null" : std::to_string(number);
  };
  envelope_.append_source(value, event.op, micros);
  value.append(",\"txId\":")
      .append(unless_snapshot(event.transaction))
      .append(",\"lsn\":")
      .append(std::to_string(event.lsn));
  value.append(",\"xmin\":null,\"ordinal\":").append(unless_snapshot(event.ordinal));
  drivers::changes::Envelope::append_end(value, event.op, micros);

  key.clear();
  const auto* keyed = event.after ? event.after : event.before;
  if (!keyed || key_start_.empty()) return;
  append_row(key.append(key_start_), *keyed, true, misfits);
  key += '}';
}

}  // namespace flexi::connectors::postgres
