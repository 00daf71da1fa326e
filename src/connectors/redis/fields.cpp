// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/fields.hpp"

#include <algorithm>

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::redis {

namespace {

constexpr std::string_view kKey = "key", kType = "type";

/// Bytes that are no text stand there as in "$message".
std::string object_of(std::span<const Field> fields) {
  runtime::JsonWriter out;
  out.begin_object();
  for (auto& [name, value] : fields) {
    out.key(name);
    if (runtime::is_utf8(value)) {
      out.value(value);
      continue;
    }
    std::string base64;
    runtime::append_base64(base64, value);
    out.begin_object().field("base64", std::string_view(base64)).end_object();
  }
  return out.end_object().take();
}

}  // namespace

std::vector<Field> fields_of(const Content& content, std::string_view body) {
  std::vector<Field> fields{{body, content.bytes}};
  const auto add = [&](std::string_view name, std::string_view value) {
    const bool taken = std::any_of(content.headers.begin(), content.headers.end(), [name](auto& header) { return header.first == name; });
    if (name != body && (taken || !value.empty())) fields.emplace_back(name, value);
  };
  add(kKey, content.key);
  add(kType, content.type);
  for (auto& [name, value] : content.headers) fields.emplace_back(name, value);
  return fields;
}

Content content_of(std::span<const Field> fields, std::string_view body) {
  Content content;
  bool has_body = false, has_key = false, has_type = false;
  for (auto& [name, value] : fields) {
    if (name == body && !std::exchange(has_body, true)) content.bytes = value;
    else if (name == kKey && !std::exchange(has_key, true)) content.key = value;
    else if (name == kType && !std::exchange(has_type, true)) content.type = value;
    else content.headers.emplace_back(name, value);
  }
  return has_body ? content : Content{.bytes = object_of(fields)};
}

/// Source: Redis cluster specification, "Hash tags"
std::string known_key(std::string_view stream, std::string_view action, std::string_view id) {
  const auto open = stream.find('{');
  const auto close = open == stream.npos ? stream.npos : stream.find('}', open);
  const bool tagged = close != stream.npos && close > open + 1;
  std::string key("flexiconnect:");
  key.append(tagged ? "" : "{").append(stream).append(tagged ? ":" : "}:");
  return key.append(action.substr(0, action.find('@'))).append(":").append(id);
}

}  // namespace flexi::connectors::redis
