// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/debezium/envelope.hpp"

#include "drivers/changes/event_json.hpp"
#include "runtime/text/json.hpp"

namespace flexi::drivers::changes {

namespace {

void append_event_times(std::string& out, std::int64_t unix_micros) {
  out.append(",\"ts_ms\":").append(std::to_string(unix_micros / 1000));
  out.append(",\"ts_us\":").append(std::to_string(unix_micros));
  out.append(",\"ts_ns\":").append(std::to_string(unix_micros * 1000));
}

}  // namespace

std::string schema_type(std::string_view type, std::string_view logical_name, std::string_view parameters) {
  auto members = "\"type\":" + json_quoted(type);
  if (!logical_name.empty()) members += ",\"name\":" + json_quoted(logical_name) + ",\"version\":1";
  if (!parameters.empty()) members.append(",\"parameters\":").append(parameters);
  return members;
}

std::string struct_type(std::string_view name, std::string_view fields) {
  return R"("type":"struct","fields":[)" + std::string(fields) + "],\"name\":" + json_quoted(name);
}

std::string array_type(std::string_view element_type) {
  return R"("type":"array","items":{)" + std::string(element_type) + R"(,"optional":true})";
}

SchemaFields& SchemaFields::add(std::string_view name, std::string_view type, bool is_optional) {
  list.append(list.empty() ? "{" : ",{").append(type).append(",\"optional\":").append(is_optional ? "true" : "false");
  list.append(",\"field\":").append(json_quoted(name)).append("}");
  return *this;
}

Envelope::Envelope(std::string_view connector, const WrittenFormat& format, std::string_view database,
                   std::string_view schema, std::string_view table)
    : is_document_(connector == "mongodb"), has_schema_(!schema.empty()), is_wrapped_(format.has_schemas),
      is_flat_(format.is_flat), connector_(connector) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const auto prefix = format.topic_prefix.empty() ? database : std::string_view(format.topic_prefix);
  const std::string name =
      std::string(prefix).append(".").append(has_schema_ ? schema : database).append(".").append(table);
  for (const char c : name)
    if (const bool continues_character = (c & 0xc0) == 0x80; !continues_character)
      topic_ += !kAllowed.contains(c) ? '_' : c;
  runtime::JsonWriter json;
  json.begin_object()
      .field("version", kOwnVersion)
      .field("connector", connector)
      .field("name", prefix)
      .field("db", database);
  if (has_schema_) json.field("schema", schema);
  source_ = json.field(is_document_ ? "collection" : "table", table).take();
}

std::string Envelope::payload_start(const std::string& type) const {
  if (!is_wrapped_) return "{";
  return R"({"schema":{)" + type + R"(,"optional":false},"payload":{)";
}

std::string Envelope::flat_value_start(const SchemaFields& fields) const {
  return payload_start(struct_type(topic_ + ".Value", fields.list));
}

std::string Envelope::key_start(const SchemaFields& fields) const {
  return payload_start(struct_type(topic_ + ".Key", fields.list));
}

std::string Envelope::value_start(SchemaFields fields, const SchemaFields& source_fields,
                                  std::string_view key_names) const {
  const auto text = schema_type("string"), number = schema_type("int64");
  SchemaFields source, transaction;
  source.required("version", text).required("connector", text).required("name", text).required("ts_ms", number);
  source.optional("snapshot", schema_type("string", "io.debezium.data.Enum", R"({"allowed":"true,false"})"));
  source.required("db", text).optional("sequence", text).optional("ts_us", number).optional("ts_ns", number);
  if (has_schema_) source.required("schema", text);
  source.required(is_document_ ? "collection" : "table", text);
  transaction.required("id", text).required("total_order", number).required("data_collection_order", number);
  const auto source_name = "io.debezium.connector." + (is_document_ ? "mongo" : connector_) + ".Source";
  fields.required("source", struct_type(source_name, source.list + "," + source_fields.list));
  fields.optional("transaction", struct_type("event.block", transaction.list) + ",\"version\":1");
  fields.required("op", text).optional("ts_ms", number).optional("ts_us", number).optional("ts_ns", number);
  const auto parameters = runtime::JsonWriter().begin_object().field(kKeyParameter, key_names).end_object().take();
  return payload_start(struct_type(topic_ + ".Envelope", fields.list) + R"(,"version":2,"parameters":)" + parameters);
}

void Envelope::append_source(std::string& out, char op, std::int64_t unix_micros) const {
  out.append(",\"source\":")
      .append(source_)
      .append(op == 'r' ? R"(,"snapshot":"true")" : R"(,"snapshot":"false")")
      .append(",\"sequence\":null");
  append_event_times(out, unix_micros);
}

/// Debezium writes the current time here. A record's id depends on its content, so reading it again must give the same.
void Envelope::append_end(std::string& out, char op, std::int64_t unix_micros) const {
  out.append(R"(},"transaction":null,"op":")").append(1, op).append("\"");
  append_event_times(out, unix_micros);
  out.append("}").append(after_payload());
}

}  // namespace flexi::drivers::changes
