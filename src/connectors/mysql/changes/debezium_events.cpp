// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/debezium_events.hpp"

#include <algorithm>
#include <bitset>

#include "connectors/mysql/changes/event_writer.hpp"
#include "connectors/mysql/json_values.hpp"
#include "drivers/changes/debezium/decimals.hpp"
#include "drivers/changes/debezium/times.hpp"
#include "drivers/changes/event_json.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::connectors::mysql::changes {

namespace {
namespace debezium {

using namespace drivers::changes;

DebeziumType integer_type(const Column& column) {
  const auto& name = column.data_type;
  if (name == "year") return {.schema = schema_type("int32", "io.debezium.time.Year"), .encode = encode_number};
  if (name == "bigint" && column.is_unsigned) return decimal_type("precise", 20, 0);
  const char* type = "int32";
  if (name == "tinyint") type = column.is_unsigned ? "int16" : "int8";
  if (name == "smallint" && !column.is_unsigned) type = "int16";
  if (name == "bigint" || (name == "int" && column.is_unsigned)) type = "int64";
  return {.schema = schema_type(type), .encode = encode_number};
}

/// "enum('a','b')" has "a,b".
std::string allowed_labels(std::string_view declared) {
  std::string labels;
  bool is_quoted = false;
  for (char previous = 0; const char c : declared) {
    if (c == '\'') is_quoted = !is_quoted;
    if (c == ',' && is_quoted) labels += '\\';
    if (c == ',' || (is_quoted && (c != '\'' || previous == '\''))) labels += c;
    previous = c;
  }
  return labels;
}

DebeziumType text_type(const Column& column) {
  if (column.data_type != "enum" && column.data_type != "set") return DebeziumType::text();
  auto type = DebeziumType::text(column.data_type == "enum" ? "io.debezium.data.Enum" : "io.debezium.data.EnumSet",
                                 "{\"allowed\":" + json_quoted(allowed_labels(column.declared)) + "}");
  type.key_schema = schema_type("string");
  return type;
}

Encoded encode_time(std::string_view text) {
  const auto micros = runtime::clock_ticks(text, runtime::kMicros);
  return micros ? Encoded(std::to_string(*micros)) : std::nullopt;
}

Encoded encode_json(std::string_view text) {
  return runtime::is_json(text) ? Encoded(json_quoted(text)) : std::nullopt;
}

/// MySQL also stores 0000-00-00 and 2026-02-31, which no count can express.
DebeziumType for_valid_dates(DebeziumType type) {
  type.encode = [encode = type.encode](std::string_view text) {
    const auto instant = Instant::parse(text);
    return instant && text.starts_with(instant->date()) ? encode(text) : std::nullopt;
  };
  return type;
}

DebeziumType type_of(const Column& column, std::string_view decimal_mode) {
  const auto length = static_cast<int>(column.length);
  switch (column.family) {
    case Family::integer: return integer_type(column);
    case Family::decimal: return decimal_type(decimal_mode, length, static_cast<int>(column.scale));
    case Family::float32: return {.schema = schema_type("float"), .encode = encode_number};
    case Family::float64: return {.schema = schema_type("double"), .encode = encode_number};
    case Family::bit: return bit_type(length);
    case Family::bytes: return {.schema = schema_type("bytes"), .encode = encode_bytes};
    case Family::date:
      return for_valid_dates({.schema = schema_type("int32", "io.debezium.time.Date"), .encode = encode_date});
    case Family::time: return {.schema = schema_type("int64", "io.debezium.time.MicroTime"), .encode = encode_time};
    case Family::datetime: return for_valid_dates(timestamp_type(length <= 3));
    case Family::timestamp: return for_valid_dates(zoned_timestamp_type(column.length));
    case Family::json: return {.schema = schema_type("string", "io.debezium.data.Json"), .encode = encode_json};
    case Family::text: break;
  }
  return text_type(column);
}

std::shared_ptr<const TableEvents> events_of(const RowLayout& layout, const WrittenFormat& format) {
  std::vector<TableEvents::Field> fields;
  for (const auto& column : layout.columns) {
    const bool is_key = std::ranges::count(layout.key, fields.size()) > 0;
    fields.push_back({.name = column.name,
                      .type = type_of(column, format.decimal_mode),
                      .is_key = is_key,
                      .is_optional = !is_key});
  }
  SchemaFields source;
  source.optional("gtid", schema_type("string")).optional("lsn", schema_type("int64"));
  const Envelope envelope(kEngine, format, layout.database_name, {}, layout.table_name);
  return std::make_shared<const TableEvents>(envelope, std::move(fields), source);
}

/// The text that DebeziumType::encode takes.
/// @param json the value in our own events
std::string text_of(const Column& column, std::string_view cell, std::string json) {
  if (column.family == Family::bit)
    return std::bitset<64>(std::strtoull(std::string(cell).c_str(), nullptr, 10))
        .to_string()
        .substr(64 - std::clamp(column.length, 1U, 64U));
  if (column.family == Family::json && runtime::is_utf8(cell)) return std::string(cell);
  if (!json.starts_with('"')) return json;
  std::string text;
  runtime::append_unescaped(text, std::string_view(json).substr(1, json.size() - 2));
  return text;
}

/// @param texts what the result views
std::optional<TableEvents::Row> row_of(const RowLayout& layout, std::span<const Cell> cells,
                                       std::vector<std::string>& texts, const core::Diagnostics& diagnostics) {
  if (cells.empty()) return std::nullopt;
  TableEvents::Row row(layout.columns.size());
  texts.resize(row.size());
  runtime::ByteBuffer json;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const auto& column = layout.columns[i];
    if (is_null(column, cells[i])) continue;
    json.clear();
    if (!append_json_value(json, column, cells[i])) diagnostics.report(invalid_text(layout.table_name, column));
    texts[i] = text_of(column, *cells[i], std::string(json.view()));
    row[i].text = texts[i];
  }
  return row;
}

}  // namespace debezium
}  // namespace

void DebeziumEvents::begin_snapshot(std::int64_t unix_micros, std::uint64_t lsn) {
  change_.unix_micros = unix_micros;
  change_.source = R"(,"gtid":null,"lsn":)" + std::to_string(lsn);
}

void DebeziumEvents::begin_transaction(std::int64_t unix_micros, const std::string& gtid) {
  change_.unix_micros = unix_micros;
  change_.source = R"(,"gtid":)" + drivers::changes::json_quoted(gtid) + R"(,"lsn":null)";
}

const drivers::changes::DebeziumRecord& DebeziumEvents::write(const RowLayout& layout, const RowEvent& event,
                                                              const core::Diagnostics& diagnostics) {
  if (!layout.debezium) layout.debezium = debezium::events_of(layout, format_);
  change_.op = event.op;
  change_.before = debezium::row_of(layout, event.before, before_texts_, diagnostics);
  change_.after = debezium::row_of(layout, event.after, after_texts_, diagnostics);
  layout.debezium->write(change_, record_.key, record_.value);
  return record_;
}

}  // namespace flexi::connectors::mysql::changes
