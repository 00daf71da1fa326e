// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/fields.hpp"

#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <new>
#include <optional>
#include <span>
#include <utility>

#include "runtime/text/json.hpp"

namespace flexi::connectors::amqp {

using core::HeaderType;
using drivers::amqp::bytes_of;
using drivers::amqp::Pool;
using drivers::amqp::view_of;

namespace {

std::optional<double> real_of(const amqp_field_value_t& field) {
  if (field.kind == AMQP_FIELD_KIND_F32) return field.value.f32;
  if (field.kind == AMQP_FIELD_KIND_F64) return field.value.f64;
  if (field.kind == AMQP_FIELD_KIND_DECIMAL)
    return static_cast<std::int32_t>(field.value.decimal.value) / std::pow(10.0, field.value.decimal.decimals);
  return std::nullopt;
}

/// The shortest text that reads back as the same real number, and not as an integer.
std::string text_of_real(double real) {
  char digits[32];
  std::string text(digits, std::to_chars(digits, std::end(digits), real).ptr);
  return text.find_first_not_of("-0123456789") == text.npos ? text + ".0" : text;
}

bool is_string(const amqp_field_value_t& field) {
  return field.kind == AMQP_FIELD_KIND_UTF8 || field.kind == AMQP_FIELD_KIND_BYTES;
}

/// The driver has limited the nesting.
void write_json(runtime::JsonWriter& json, const amqp_field_value_t& field) {
  if (field.kind == AMQP_FIELD_KIND_TABLE) {
    json.begin_object();
    for (const auto& entry : std::span(field.value.table.entries, field.value.table.num_entries))
      write_json(json.key(view_of(entry.key)), entry.value);
    json.end_object();
  } else if (field.kind == AMQP_FIELD_KIND_ARRAY) {
    json.begin_array();
    for (const auto& element : std::span(field.value.array.entries, field.value.array.num_entries))
      write_json(json, element);
    json.end_array();
  } else if (field.kind == AMQP_FIELD_KIND_BOOLEAN) {
    json.value(field.value.boolean != 0);
  } else if (is_string(field)) {
    json.value(view_of(field.value.bytes));
  } else if (const auto integer = drivers::amqp::integer_of(field)) {
    json.value(*integer);
  } else {
    const auto real = real_of(field);
    json.raw(real && std::isfinite(*real) ? text_of_real(*real) : "null");
  }
}

template <class T>
T* allocate(Pool& pool, std::size_t count) {
  auto* memory = amqp_pool_alloc(pool.get(), std::max<std::size_t>(count, 1) * sizeof(T));
  if (!memory) throw std::bad_alloc();
  return static_cast<T*>(memory);
}

amqp_bytes_t copy_into(Pool& pool, std::string_view text) {
  auto* copy = allocate<char>(pool, text.size());
  return {text.copy(copy, text.size()), copy};
}

/// Prefers 32 bits, because clients disagree on whether the 64-bit type is signed.
amqp_field_value_t field_of_integer(std::int64_t number) {
  if (std::in_range<std::int32_t>(number)) return {AMQP_FIELD_KIND_I32, {.i32 = static_cast<std::int32_t>(number)}};
  return {AMQP_FIELD_KIND_I64, {.i64 = number}};
}

std::optional<amqp_field_value_t> field_of_json(simdjson::dom::element json, Pool& pool) {
  amqp_field_value_t field{.kind = AMQP_FIELD_KIND_VOID, .value = {}};
  if (simdjson::dom::object object; !json.get(object)) {
    field = {AMQP_FIELD_KIND_TABLE, {.table = {0, allocate<amqp_table_entry_t>(pool, object.size())}}};
    for (const auto [name, member] : object) {
      const auto value = field_of_json(member, pool);
      if (!value || name.size() > kMaxShortString) return std::nullopt;
      field.value.table.entries[field.value.table.num_entries++] = {copy_into(pool, name), *value};
    }
  } else if (simdjson::dom::array array; !json.get(array)) {
    field = {AMQP_FIELD_KIND_ARRAY, {.array = {0, allocate<amqp_field_value_t>(pool, array.size())}}};
    for (const auto element : array) {
      const auto value = field_of_json(element, pool);
      if (!value) return std::nullopt;
      field.value.array.entries[field.value.array.num_entries++] = *value;
    }
  } else if (std::string_view text; !json.get(text)) {
    field = {AMQP_FIELD_KIND_UTF8, {.bytes = copy_into(pool, text)}};
  } else if (bool flag = false; !json.get(flag)) {
    field = {AMQP_FIELD_KIND_BOOLEAN, {.boolean = flag}};
  } else if (std::int64_t integer = 0; !json.get(integer)) {
    field = field_of_integer(integer);
  } else if (double real = 0; !json.get(real)) {
    field = {AMQP_FIELD_KIND_F64, {.f64 = real}};
  }
  return field;
}

std::optional<amqp_field_value_t> parse_json_field(std::string_view text, Pool& pool) {
  // More than fits a frame, and few enough elements for simdjson to count them exactly.
  constexpr std::size_t kMaxJsonBytes = 1 << 20;
  simdjson::dom::parser parser(kMaxJsonBytes);
  simdjson::dom::element json;
  if (text.empty() || parser.parse(text.data(), text.size()).get(json)) return std::nullopt;
  return field_of_json(json, pool);
}

}  // namespace

core::Header header_of(const amqp_table_entry_t& entry, std::string& buffer) {
  const auto name = view_of(entry.key);
  const auto& field = entry.value;
  if (is_string(field)) return {name, view_of(field.value.bytes)};
  if (field.kind == AMQP_FIELD_KIND_VOID) return {name};
  if (field.kind == AMQP_FIELD_KIND_BOOLEAN) return {name, field.value.boolean ? "true" : "false", HeaderType::boolean};
  if (const auto integer = drivers::amqp::integer_of(field))
    return {name, buffer = std::to_string(*integer),
            field.kind == AMQP_FIELD_KIND_TIMESTAMP ? HeaderType::timestamp : HeaderType::integer};
  if (const auto real = real_of(field)) return {name, buffer = text_of_real(*real), HeaderType::real};
  runtime::JsonWriter json;
  write_json(json, field);
  return {name, buffer = json.take(), HeaderType::json};
}

bool has_only_utf8(const amqp_field_value_t& field) {
  if (field.kind == AMQP_FIELD_KIND_TABLE)
    return std::ranges::all_of(std::span(field.value.table.entries, field.value.table.num_entries),
                               [](const auto& entry) {
                                 return runtime::is_utf8(view_of(entry.key)) && has_only_utf8(entry.value);
                               });
  if (field.kind == AMQP_FIELD_KIND_ARRAY)
    return std::ranges::all_of(std::span(field.value.array.entries, field.value.array.num_entries), has_only_utf8);
  return !is_string(field) || runtime::is_utf8(view_of(field.value.bytes));
}

amqp_field_value_t field_of(const core::Header& header, Pool& pool) {
  if (!header.value) return {AMQP_FIELD_KIND_VOID, {}};
  const auto text = *header.value;
  switch (header.type) {
    case HeaderType::bytes:
    case HeaderType::opaque: break;
    case HeaderType::boolean:
      if (text == "true" || text == "false") return {AMQP_FIELD_KIND_BOOLEAN, {.boolean = text == "true"}};
      break;
    case HeaderType::integer:
      if (const auto number = parse_number<std::int64_t>(text)) return field_of_integer(*number);
      break;
    case HeaderType::timestamp:
      if (const auto number = parse_number<std::uint64_t>(text)) return {AMQP_FIELD_KIND_TIMESTAMP, {.u64 = *number}};
      break;
    case HeaderType::real:
      if (const auto number = parse_number<double>(text); number && std::isfinite(*number))
        return {AMQP_FIELD_KIND_F64, {.f64 = *number}};
      break;
    case HeaderType::json:
      if (const auto field = parse_json_field(text, pool)) return *field;
      break;
  }
  return {AMQP_FIELD_KIND_UTF8, {.bytes = bytes_of(text)}};
}

}  // namespace flexi::connectors::amqp
