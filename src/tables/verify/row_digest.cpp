// SPDX-License-Identifier: Apache-2.0
#include "tables/verify/row_digest.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/bytes.hpp"
#include "drivers/changes/debezium/connect_type.hpp"
#include "rows/decimal_text.hpp"
#include "rows/stored_times.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/values/binary_text.hpp"
#include "runtime/values/date_time.hpp"
#include "tables/document_key.hpp"
#include "tables/values/binary_values.hpp"

namespace flexi::tables {

using runtime::JsonMember;

namespace {

const JsonMember* find_member(const runtime::JsonMembers& object, std::string_view name) {
  const auto found = std::ranges::find(object.members(), name, &JsonMember::name);
  return found == object.members().end() ? nullptr : &*found;
}

void append_exact(std::string& out, const JsonMember& value) {
  out.append(1, static_cast<char>(value.kind)).append(value.text);
}

std::string without_whitespace(std::string_view json) {
  std::string text;
  runtime::append_without_whitespace(text, json);
  return text;
}

/// The column by whose type both values are compared. It is the mirror's if that has given the value its meaning.
const Column& comparing_column(const Column& source, const Column& mirror) {
  if (source.is_array) return source;
  if (source.type == Type::other) return mirror;
  const bool decodes_bytes = mirror.type == Type::json || mirror.type == Type::uuid;
  if (source.type == Type::bytes && decodes_bytes && !mirror.is_array) return mirror;
  if (rows::holds_numbers(source.type) && mirror.type == Type::boolean) return mirror;
  const bool parses_text = mirror.type != Type::other && mirror.type != Type::json && !mirror.is_array;
  // A float that has rounded the text must differ.
  static const Column kExactNumber{.name = {}, .type = Type::decimal};
  const bool has_text = source.type == Type::text || (source.type == Type::bytes && is_parsed_scalar(mirror.type));
  if (has_text && parses_text) return mirror.type == Type::real ? kExactNumber : mirror;
  return source;
}

bool is_verbatim(const Column& source, const Column& mirror, const rows::Engine& engine) {
  // Dynamic types follow the values.
  if (engine.has_dynamic_types) return source.native_type == mirror.native_type || mirror.native_type.empty();
  return has_same_type(source, mirror) && !(source.type == Type::json && engine.may_rewrite_json);
}

/// Trailing spaces mean nothing in CHAR(n): PostgreSQL adds them, and MySQL removes them.
bool is_padded(const Column& column, const rows::Engine& engine) {
  return !engine.padded_type.empty() && column.native_type.starts_with(engine.padded_type);
}

/// A time that was stored in a program's own form, as ISO 8601. None: it is no such time.
std::optional<std::string> stored_time_text(const JsonMember& cell) {
  auto text = rows::with_iso_zone(cell.text);
  return text ? text : rows::unix_time_text(cell.text);
}

/// The bytes that a binary column makes of a text.
std::string stored_bytes(std::string_view text, const Column& column, std::string_view engine) {
  const auto uuid = uuid_bytes(text);
  const bool holds_uuids = uuid && rows::type_of(column, engine).value_or(rows::DataType()).length == uuid->size();
  return holds_uuids ? *uuid : std::string(text);
}

/// Earlier releases took a bare number for seconds.
DurationOption durations_in(const Schema& mirror) {
  const auto found = std::ranges::find(mirror.objects, std::string_view(kDurationsKind), &NativeObject::kind);
  return {.unit = found == mirror.objects.end() ? "s" : found->definition};
}

/// Of a bare number. None: a mirror would refuse or round it.
std::optional<std::int64_t> micros_of_number(const JsonMember& cell, Converter& converter) {
  const auto value = converter.convert(cell, {.typing = Typing::server, .is_duration = true});
  if (!value) return std::nullopt;
  const auto seconds = value.value().text;
  const auto micros = rows::without_exponent(std::string(seconds.substr(0, seconds.find(' '))) + "e6");
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(micros.data(), micros.data() + micros.size(), count);
  const bool is_exact = error == std::errc() && std::string_view(end).find_first_not_of(".0") == micros.npos;
  return is_exact ? std::optional(count) : std::nullopt;
}

/// The ISO 8601 duration that a mirror makes of a value.
JsonMember as_duration(const JsonMember& cell, Converter& converter) {
  using drivers::changes::ConnectType;
  const ConnectType duration{.kind = ConnectType::Kind::duration, .per_second = runtime::kMicros};
  const auto micros = runtime::is_json_number(cell.text) ? micros_of_number(cell, converter)
                                                         : runtime::clock_ticks(cell.text, runtime::kMicros);
  const auto text = micros ? decode_time_count(duration, *micros) : std::nullopt;
  if (!text) return cell;
  return {.name = cell.name, .kind = JsonMember::Kind::string, .text = converter.keep(*text)};
}

void append_hash(std::string& out, std::string_view bytes) {
  const auto hash = runtime::murmur64(bytes);
  out.append(reinterpret_cast<const char*>(&hash), sizeof hash);
}

}  // namespace

RowDigest RowDigest::decode(std::string_view encoded) {
  core::ByteReader reader(encoded);
  reader.sized();
  // With its length, a key has the order of the encoded digests.
  return {.key = encoded.substr(0, encoded.size() - reader.remaining()),
          .values = reader.sized(),
          .label = reader.sized(),
          .can_look_up = reader.varint() != 0};
}

std::vector<std::string> differing_columns(std::string_view one, std::string_view other) {
  std::map<std::string_view, std::array<std::string, 2>> hashes;
  for (const std::size_t side : {0, 1})
    for (core::ByteReader reader(side == 0 ? one : other); reader.remaining() > 0;) {
      auto& pair = hashes[reader.sized()];
      pair[side] += reader.bytes(sizeof(std::uint64_t));
    }
  std::vector<std::string> names;
  for (const auto& [name, pair] : hashes)
    if (pair[0] != pair[1]) names.emplace_back(name);
  return names;
}

RowDigester::RowDigester(const ColumnMapping& mapping, const ColumnMapping::Side& side)
    : mapping_(mapping), side_(side), source_engine_(rows::engine_named(mapping.source.table.engine)),
      mirror_engine_(rows::engine_named(mapping.mirror.table.engine)), is_exact_(mapping.is_exact()),
      has_collection_(is_collection(mapping.source.table) || is_collection(mapping.mirror.table)),
      has_steps_(is_computed(mapping.source.table)), cell_values_(has_collection_) {
  converter_ =
      Converter({.dates = mapping.conversions.dates}, {}, durations_in(mapping.mirror.table), mapping.conversions.nul);
  for (std::size_t i = 0; i < side.columns.size(); ++i) {
    columns_by_name_[side.columns[i].name].push_back(i);
    is_verbatim_.push_back(is_exact_ && !is_computed(mapping.source.table, mapping.source.columns[i].name) &&
                           is_verbatim(mapping.source.columns[i], mapping.mirror.columns[i], source_engine_));
  }
}

core::Result<void> RowDigester::parse(std::string_view row) {
  const auto without_nul = is_source() ? mapping_.conversions.nul.of_json(row) : std::nullopt;
  if (!row_.parse(without_nul ? *without_nul : row)) return core::invalid_argument("a row cannot be expressed as JSON");
  find_cells();
  converter_.begin_change(nullptr);
  key_.clear();
  for (std::size_t i = 0; i < mapping_.key_size; ++i) core::append_sized(key_, canonical(i));
  if (mapping_.key_size > 0) return core::ok();
  hash_values();
  append_hash(key_, values_);
  return core::ok();
}

std::string_view RowDigester::values() {
  if (mapping_.key_size == 0) return "";
  hash_values();
  return values_;
}

std::string_view RowDigester::encoded() {
  bool is_findable = mapping_.key_size > 0;
  for (std::size_t i = 0; i < mapping_.key_size; ++i) is_findable &= can_look_up(i);
  encoded_.clear();
  core::append_sized(encoded_, key_);
  core::append_sized(encoded_, values());
  core::append_sized(encoded_, label());
  core::append_varint(encoded_, is_findable);
  return encoded_;
}

void RowDigester::hash_values() {
  values_.clear();
  for (auto i = mapping_.key_size; i < cells_.size(); ++i) add_value(mapping_.source.columns[i].name, canonical(i));
  if (mapping_.compares_documents) add_document();
}

/// It applies to both sides, because SQLite may have stored the text itself.
JsonMember RowDigester::converted(JsonMember cell, std::size_t column) {
  const auto &source = mapping_.source.columns[column], &mirror = mapping_.mirror.columns[column];
  if (mirror.native_type.starts_with("interval")) return as_duration(cell, converter_);
  if ((source_engine_.has_dynamic_types || mirror_engine_.has_dynamic_types) && rows::holds_dates(source.type))
    if (auto time = stored_time_text(cell))
      return {.name = cell.name, .kind = JsonMember::Kind::string, .text = converter_.keep(std::move(*time))};
  if (cell.kind != JsonMember::Kind::string || source.is_array || mirror.is_array) return cell;
  if (is_padded(mirror, mirror_engine_) || (is_padded(source, source_engine_) && mirror_engine_.has_dynamic_types))
    cell.text = cell.text.substr(0, cell.text.find_last_not_of(' ') + 1);
  // SQLite keeps any text in a column that is declared as a date.
  const bool reorders =
      !mapping_.conversions.dates.empty() && (source.type == Type::date || source.type == Type::timestamp);
  // A mask gives text also for a binary column.
  const bool is_masked_binary = source.type == Type::bytes && is_computed(mapping_.source.table, source.name);
  const bool may_be_text = source.type == Type::text || source.type == Type::other || is_masked_binary;
  if ((!may_be_text && !reorders) || mirror.type == Type::json) return cell;
  if (mirror.type == Type::bytes) {
    if (!cell.text.starts_with("\\x"))
      cell.text =
          converter_.keep("\\x" + runtime::to_hex(stored_bytes(cell.text, mirror, mapping_.mirror.table.engine)));
    return cell;
  }
  const auto value = converter_.convert(cell, {.type = mirror.type, .takes_switches = true});
  if (value) cell.text = value.value().text;
  return cell;
}

std::optional<Value> RowDigester::decoded(std::string_view text, std::size_t column) {
  const auto &source = mapping_.source.columns[column], &mirror = mapping_.mirror.columns[column];
  // A binary column that is not made for UUIDs has their text.
  auto type = source.type == Type::uuid && mirror.type == Type::bytes ? Type::uuid : mirror.type;
  // MySQL's TIME is a type of its own, because it also holds durations.
  if (type == Type::other && mirror.native_type.starts_with("time") && !mirror_engine_.has_dynamic_types)
    type = Type::time;
  if (!may_decode_bytes(text, type) || source.is_array || mirror.is_array) return std::nullopt;
  // Nothing tells bytes from a text of their form in a dynamic column that is not declared binary.
  const bool may_be_bytes = source_engine_.has_dynamic_types && source.type != Type::bytes && !is_parsed_scalar(type);
  if (type != Type::uuid && !may_be_bytes && !(is_source() && source.type == Type::bytes)) return std::nullopt;
  static const Column kBinary{.name = {}, .type = Type::bytes};
  const bool is_dynamic = mirror_engine_.has_dynamic_types && type == mirror.type;
  const ColumnRules rules{.type = type, .typing = is_dynamic ? Typing::dynamic : Typing::client};
  const auto* origin = source.type == Type::bytes && !source_engine_.has_dynamic_types ? &source : &kBinary;
  const auto value = decode_bytes(text, {origin, source_engine_.has_dynamic_types}, rules, converter_);
  if (!value || !value.value()) return std::nullopt;
  return converter_.without_nul(*value.value(), rules);
}

void RowDigester::find_cells() {
  cells_.assign(side_.columns.size(), nullptr);
  for (const auto& member : row_.members())
    if (const auto found = columns_by_name_.find(member.name); found != columns_by_name_.end())
      for (const auto column : found->second) cells_[column] = &member;
}

const std::string& RowDigester::canonical(std::size_t column) {
  text_.clear();
  if (!cells_[column]) return text_;
  auto cell = *cells_[column];
  const auto &source = mapping_.source.columns[column], &mirror = mapping_.mirror.columns[column];
  const auto plain = is_verbatim_[column] ? std::nullopt : decoded(cell.text, column);
  if (plain) cell.text = plain->text;
  if (is_verbatim_[column]) {
    const bool is_nested = cell.kind == JsonMember::Kind::object || cell.kind == JsonMember::Kind::array;
    if (has_steps_ && is_nested) cell.text = converter_.keep(without_whitespace(cell.text));
    append_exact(text_, cell);
  } else if (mapping_.has_document_keys && column == 0) {
    text_ = is_source() ? document_key(cell) : cell.text;
  } else if (plain && plain->kind == Value::Kind::json) {
    cell_values_.append_parsed(text_, cell.text, Type::json);
  } else if (mirror.type == Type::json && !mirror.is_array && !mirror_engine_.has_dynamic_types &&
             rows::may_hold_json_text(source, source_engine_)) {
    converter_.begin_change(&mapping_.source.table);
    const auto value = converter_.convert(cell, {.type = Type::json});
    const bool is_converted =
        is_source() && value &&
        cell_values_.append_parsed(text_, converter_.without_nul(value.value(), {}).text, Type::json);
    if (!is_converted) cell_values_.append(text_, cell, Type::json);
    converter_.begin_change(nullptr);
  } else if (cell.kind != JsonMember::Kind::null || !has_collection_) {  // a document has only one kind of null
    cell = converted(cell, column);
    const auto& own = side_.columns[column];
    const auto& typed = comparing_column(source, mirror);
    if (cell.kind == JsonMember::Kind::array && typed.type == Type::text && !typed.is_array)
      cell.kind = JsonMember::Kind::string;
    // A string of any other type enters a JSON column as a string.
    const bool may_be_json =
        typed.is_array ? cell.text.starts_with('[') : (is_source() ? source : typed).type == Type::json;
    const auto& engine = is_source() ? source_engine_ : mirror_engine_;
    const bool has_json_values = engine.has_documents || (own.type == Type::json && !engine.has_dynamic_types);
    const bool is_json_text = may_be_json && cell.kind == JsonMember::Kind::string && !has_json_values;
    if (!is_json_text || !cell_values_.append_parsed(text_, cell.text, typed.type))
      cell_values_.append(text_, cell, typed.type);
  }
  return text_;
}

void RowDigester::add_value(std::string_view name, std::string_view text) {
  if (text.empty()) return;
  core::append_sized(values_, name);
  append_hash(values_, text);
}

void RowDigester::add_document() {
  const auto& column = side_.document_column;
  if (const auto* stored = find_member(row_, column); !column.empty() && !(stored && nested_.parse(stored->text)))
    return add_value(column, "no document");
  auto fields = (column.empty() ? row_ : nested_).members();
  std::ranges::stable_sort(fields, {}, &JsonMember::name);
  for (const auto& field : fields) {
    const auto* origin = has_collection_ ? nullptr : mapping_.source.table.find(field.name);
    if (origin && (field.kind == JsonMember::Kind::null || !origin->generated.empty())) continue;
    text_.clear();
    if (is_exact_ && has_collection_) append_exact(text_, field);
    else document_values_.append(text_, field, Type::json);
    add_value(field.name, text_);
  }
}

/// A row that a lookup failed to find would pass for deleted, so this allows only keys that mean the same to both
/// databases.
bool RowDigester::can_look_up(std::size_t column) const {
  const auto* cell = cells_[column];
  const auto &source = mapping_.source.columns[column], &mirror = mapping_.mirror.columns[column];
  if (!cell || source.name != mirror.name || (source.type != mirror.type && !is_collection(mapping_.mirror.table)))
    return false;
  if (mapping_.conversions.nul.is_set() && cell->kind == JsonMember::Kind::string) return false;
  if (is_verbatim_[column]) return true;
  if (is_padded(mirror, mirror_engine_)) return false;
  if (cell->kind == JsonMember::Kind::string) return source.type == Type::text;
  return source.type == Type::integer && cell->text.find_first_not_of("-0123456789") == cell->text.npos;
}

std::string RowDigester::label() const {
  constexpr std::size_t kMaxValueBytes = 40;
  const bool has_key = mapping_.key_size > 0;
  runtime::JsonWriter json;
  json.begin_object();
  for (std::size_t i = 0; i < (has_key ? mapping_.key_size : cells_.size()); ++i) {
    const auto* cell = cells_[i];
    json.key(mapping_.source.columns[i].name);
    if (!cell) json.raw("null");
    else if (!has_key && cell->text.size() > kMaxValueBytes)
      json.value(std::string(cell->text.substr(0, kMaxValueBytes)) + "…");
    else if (cell->kind == JsonMember::Kind::string) json.value(cell->text);
    else json.raw(cell->text);
  }
  return json.end_object().take();
}

}  // namespace flexi::tables
