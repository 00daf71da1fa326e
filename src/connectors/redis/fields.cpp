// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/fields.hpp"

#include <utility>

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::redis {

namespace {

constexpr std::string_view kKeyField = "key", kTypeField = "type";

std::string json_object_of(std::span<const Token> fields) {
  runtime::JsonWriter out;
  out.begin_object();
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    const auto value = fields[i + 1].text;
    out.key(fields[i].text);
    if (runtime::is_utf8(value)) out.value(value);
    else out.begin_object().field("base64", runtime::base64_encode(value)).end_object();
  }
  return out.end_object().take();
}

bool has_header(const core::Record& record, std::string_view name) {
  for (const auto& header : record.headers)
    if (header.name == name) return true;
  return false;
}

}  // namespace

std::size_t append_fields(std::string& out, const core::Record& record) {
  append_word(out, record.value_bytes());
  std::size_t words = 1;
  const auto append = [&](std::string_view name, std::string_view value) {
    append_word(out, name);
    append_word(out, value);
    words += 2;
  };
  if (!record.key_bytes().empty() || has_header(record, kKeyField)) append(kKeyField, record.key_bytes());
  if (!record.content_type.empty() || has_header(record, kTypeField)) append(kTypeField, record.content_type);
  for (const auto& header : record.headers) append(header.name, header.value.value_or(""));
  return words;
}

core::Record record_of(std::span<const Token> fields, std::string_view value_field, std::string& buffer) {
  core::Record record;
  bool has_type = false;
  buffer.clear();
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    const auto name = fields[i].text, value = fields[i + 1].text;
    if (name == value_field && !record.value) record.value = value;
    else if (name == kKeyField && !record.key) record.key = value;
    else if (name == kTypeField && !std::exchange(has_type, true)) record.content_type = value;
    else core::append_header(buffer, {name, value});
  }
  if (!record.value) {
    buffer = json_object_of(fields);
    return {.value = buffer};
  }
  if (record.key_bytes().empty()) record.key.reset();
  record.headers = {buffer};
  return record;
}

}  // namespace flexi::connectors::redis
