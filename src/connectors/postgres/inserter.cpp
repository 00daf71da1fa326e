// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/inserter.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>

#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

using core::Outgoing;
using core::Result;
using pg::quoted_name;

namespace {

constexpr std::size_t kIdLength = 32;
constexpr std::size_t kMinCopyRecords = 64;  ///< COPY costs an additional round trip
constexpr std::uint32_t kByteaOid = 17, kTextOid = 25, kNullLength = 0xffff'ffff;
constexpr std::chrono::seconds kMaxTransactionTime{1};

void append_int32(std::string& out, std::size_t number) {
  const auto big = boost::endian::native_to_big(static_cast<std::uint32_t>(number));
  out.append(reinterpret_cast<const char*>(&big), sizeof big);
}

/// A one-dimensional array in the binary format: dimensions, flags, element type, length, lower bound, and the sized elements.
pg::Value binary_array(std::span<const Outgoing> records, std::uint32_t element_oid, auto element_of) {
  pg::Value array{.binary = true};
  for (auto number : std::initializer_list<std::size_t>{1, 0, element_oid, records.size(), 1}) append_int32(array.bytes, number);
  for (auto& outgoing : records) {
    const std::optional element = element_of(outgoing);
    append_int32(array.bytes, element ? element->size() : kNullLength);
    if (element) array.bytes += *element;
  }
  return array;
}

std::string_view raw_value(const Outgoing& outgoing) { return outgoing.record.value_bytes(); }
std::optional<std::string_view> nullable_value(const Outgoing& outgoing) { return outgoing.record.value; }
std::string json_value(const Outgoing& outgoing) { return drivers::wire::payload_of(outgoing.record).text; }

std::vector<pg::Value> parameters(std::span<const Outgoing> records, std::uint32_t value_oid, auto value_of) {
  std::vector<pg::Value> values;
  values.push_back(binary_array(records, kTextOid, [](const Outgoing& outgoing) { return outgoing.id; }));
  values.push_back(binary_array(records, value_oid, value_of));
  return values;
}

/// Appends a field in COPY's text format.
void append_copy_field(std::string& out, std::string_view text, char terminator) {
  unsigned char needs_escapes = 0;
  for (const unsigned char c : text) needs_escapes |= (c == '\\') | (c <= '\r');  // branch-free, so that it is vectorised
  if (!needs_escapes) {
    out += text;
  } else {
    for (const char c : text) {
      if (c == '\\' || c == '\t' || c == '\n' || c == '\r') out += '\\';
      out += c == '\t' ? 't' : c == '\n' ? 'n' : c == '\r' ? 'r' : c;
    }
  }
  out += terminator;
}

}  // namespace

Result<void> Inserter::check_table() {
  const auto* id = table_.find(names_.id);
  const auto name = quoted_name(names_.id);
  const auto alter = ". This would do: ALTER TABLE " + address_.table;
  if (!id) return core::unavailable(address_.name + ": the table has no column for the messages' ids" + alter + " ADD COLUMN " + name + " text UNIQUE");
  const bool holds_text = (id->is_string && id->base_type != "name" && id->base_type != "\"char\"") || id->base_type == "uuid" || id->base_type == "bytea";
  if (!holds_text || (id->max_length != 0 && id->max_length < kIdLength))
    return core::unavailable(address_.name + ": the column " + name + " is " + id->declared_type + ", which cannot hold ids of 32 or more characters" + alter +
                             " ALTER COLUMN " + name + " TYPE text");
  if (const auto* payload = table_.find(names_.payload); payload && payload->is_generated)
    return core::unavailable(address_.name + ": the column " + quoted_name(names_.payload) + " is GENERATED ALWAYS: name another with ?payload=");
  // Planning finds a missing unique index or privilege, and fires no trigger.
  FLEXI_TRY(execute("EXPLAIN " + statement("", "", "text"), parameters({}, kTextOid, raw_value)));
  return core::ok();
}

Result<std::size_t> Inserter::insert(std::span<const Outgoing> records) {
  const auto* payload = table_.find(names_.payload);
  return payload ? insert_payloads(records, *payload) : insert_fields(records);
}

Result<std::size_t> Inserter::insert_payloads(std::span<const Outgoing> records, const Column& payload) {
  const bool binary = payload.base_type == "bytea";
  // COPY is faster than ON CONFLICT, but one known id aborts it.
  if (records.size() >= kMinCopyRecords && !expects_duplicates_ && !binary && table_.stores_rows() && !table_.has_row_security) {
    const auto copied = copy_payloads(records);
    if (copied) return records.size();
    if (sqlstate_ != "23505") return copied.error();
  }
  const auto sql = statement(", " + quoted_name(names_.payload), ", given.value::" + payload.base_type, binary ? "bytea" : "text");
  FLEXI_TRY(const auto rows, execute(sql, binary ? parameters(records, kByteaOid, nullable_value) : parameters(records, kTextOid, json_value)));
  expects_duplicates_ = rows.touched() < std::ssize(records);
  return records.size();
}

Result<void> Inserter::copy_payloads(std::span<const Outgoing> records) {
  constexpr std::size_t kChunkBytes = 64 * 1024;  // the server inserts one chunk while the next is encoded
  auto next = records.begin();
  const auto next_chunk = [&]() -> std::string_view {
    for (buffer_.clear(); next != records.end() && buffer_.size() < kChunkBytes; ++next) {
      append_copy_field(buffer_, next->id, '\t');
      append_copy_field(buffer_, json_value(*next), '\n');
    }
    return buffer_;
  };
  const auto sql = "COPY " + address_.table + " (" + quoted_name(names_.id) + ", " + quoted_name(names_.payload) + ") FROM STDIN";
  if (auto copied = table_.connection->copy_in(sql, next_chunk, kStatementTimeout); !copied) return explain(std::move(copied).error());
  return core::ok();
}

/// Each run of records with the same fields is one statement, so that absent fields get their defaults.
Result<std::size_t> Inserter::insert_fields(std::span<const Outgoing> records) {
  Fields fields, next_fields;
  if (auto read = read_fields(raw_value(records.front()), fields); !read) {
    sqlstate_ = "22000";  // data_exception
    return read.error();
  }
  const auto deadline = std::chrono::steady_clock::now() + kMaxTransactionTime;
  bool in_transaction = false;
  std::size_t end = 0;
  for (bool more = true; more; fields.swap(next_fields)) {
    const auto begin = end;
    do more = ++end < records.size() && read_fields(raw_value(records[end]), next_fields);
    while (more && next_fields == fields);
    if (more && !std::exchange(in_transaction, true)) {
      FLEXI_TRY(execute("BEGIN"));
    }
    if (auto inserted = insert_run(records.subspan(begin, end - begin), fields); !inserted) {
      if (in_transaction && !table_.connection->is_broken()) {
        FLEXI_TRY(execute("ROLLBACK"));
      }
      return inserted.error();
    }
    more = more && std::chrono::steady_clock::now() < deadline;
  }
  if (in_transaction) {
    FLEXI_TRY(execute("COMMIT"));
  }
  return end;
}

Result<void> Inserter::insert_run(std::span<const Outgoing> records, const Fields& fields) {
  std::string columns, values, definitions;
  for (auto field : fields) {
    const auto name = quoted_name(field);
    columns += ", " + name;
    values += ", fields." + name;
    definitions += (definitions.empty() ? "" : ", ") + name + " " + table_.find(field)->declared_type;
  }
  const auto join = fields.empty() ? "" : " CROSS JOIN LATERAL jsonb_to_record(given.value::jsonb) AS fields(" + definitions + ")";
  FLEXI_TRY(execute(statement(columns, values, "text", join), parameters(records, kTextOid, raw_value)));
  return core::ok();
}

Result<void> Inserter::read_fields(std::string_view json, Fields& fields) {
  buffer_.reserve(json.size() + simdjson::SIMDJSON_PADDING);
  buffer_ = json;
  simdjson::dom::object object;
  const auto parse = [&] { return parser_.parse(buffer_).get(object) == simdjson::SUCCESS; };
  if (!(parse() || (runtime::replace_large_numbers(buffer_) && parse())) || object.size() == 0)
    return core::invalid_argument(address_.name + " has no column \"" + names_.payload + "\", so a message must be a JSON object with the fields of a row");
  fields.clear();
  for (auto [name, value] : object) {
    const auto column = table_.columns.find(name);
    if (column == table_.columns.end()) return core::invalid_argument(address_.name + " has no column \"" + std::string(name) + "\"");
    if (column->second.is_generated)
      return core::invalid_argument(address_.name + ": the column \"" + column->first + "\" is GENERATED ALWAYS, so a message must not have that field");
    if (name != names_.id) fields.push_back(column->first);
  }
  std::sort(fields.begin(), fields.end());
  fields.erase(std::unique(fields.begin(), fields.end()), fields.end());
  return core::ok();
}

std::string Inserter::statement(std::string_view columns, std::string_view values, std::string_view value_type, std::string_view join) const {
  const auto id = quoted_name(names_.id);
  std::string sql = "INSERT INTO " + address_.table + " (" + id;
  sql.append(columns).append(") SELECT given.id::" + table_.find(names_.id)->base_type).append(values);
  sql.append(" FROM unnest($1::text[], $2::").append(value_type).append("[]) WITH ORDINALITY AS given(id, value, ordinal)").append(join);
  return sql + " ORDER BY given.ordinal ON CONFLICT (" + id + ") DO NOTHING";
}

Result<pg::Rows> Inserter::execute(const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = table_.connection->ask(sql, values, kStatementTimeout);
  if (!rows) return explain(std::move(rows).error());
  return rows;
}

core::Error Inserter::explain(core::Error error) {
  sqlstate_ = table_.connection->state();
  const auto id = quoted_name(names_.id);
  if (sqlstate_ == "42P10") error.message = "nothing keeps the messages' ids unique. This would do: CREATE UNIQUE INDEX ON " + address_.table + " (" + id + ")";
  else if (sqlstate_ == "42501") error.message = "the role lacks a privilege: it needs INSERT and SELECT (" + id + ") on " + address_.table;
  else if (error.kind == core::ErrorKind::internal) error.message = "the database refuses the insert (SQLSTATE " + sqlstate_ + ")";
  return about(address_, std::move(error));
}

}  // namespace flexi::connectors::postgres
