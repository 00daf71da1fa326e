// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/content.hpp"

#include <simdjson.h>

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"

namespace flexi::drivers::wire {

namespace dom = simdjson::dom;
using core::Result;

namespace {

constexpr std::string_view kMember = "$message", kBegin = "{\"$message\":";

/// Whether a reader would take it for an object of payload_of.
bool looks_wrapped(std::string_view json) { return json.contains("\"$message\""); }

/// Said of JSON, it says nothing new.
bool is_json_type(std::string_view type) { return type.substr(0, type.find(';')) == "application/json"; }

/// Text as a string, other bytes as {"base64":"…"}.
void append_bytes(std::string& out, std::string_view bytes) {
  if (runtime::is_utf8(bytes)) return runtime::append_json_string(out, bytes);
  out += "{\"base64\":\"";
  runtime::append_base64(out, bytes);
  out += "\"}";
}

core::Error bad_member(std::string_view name, std::string_view what) {
  return core::invalid_argument(std::string(kMember).append(".").append(name).append(what));
}

Result<std::string> read_bytes(dom::element element, std::string_view name) {
  std::string_view text;
  if (!element.get(text)) return std::string(text);
  dom::object object;
  if (!element.get(object) && !object["base64"].get(text))
    if (auto bytes = runtime::base64_decode_any(text)) return std::move(*bytes);
  return bad_member(name, " must be a string, or {\"base64\":\"…\"}");
}

Result<void> read_headers(dom::element element, Content& content) {
  dom::object headers;
  if (element.get(headers)) return bad_member("headers", " must be an object of strings");
  for (auto [name, value] : headers) {
    FLEXI_TRY(auto text, read_bytes(value, "headers." + std::string(name)));
    content.headers.emplace_back(name, std::move(text));
  }
  return core::ok();
}

Result<void> check_headers(const Content& content) {
  std::size_t bytes = content.key.size() + content.type.size();
  for (auto& [name, value] : content.headers) bytes += name.size() + value.size();
  if (content.headers.size() <= Content::kMaxHeaders && bytes <= Content::kMaxHeaderBytes) return core::ok();
  return core::invalid_argument("a message may have " + std::to_string(Content::kMaxHeaders) + " headers of " +
                                std::to_string(Content::kMaxHeaderBytes) + " bytes in all, with its key");
}

/// Embedded as JSON, it would not be read back.
bool has_outer_whitespace(std::string_view bytes) {
  constexpr std::string_view kWhitespace = " \t\r\n";
  return !bytes.empty() &&
         (kWhitespace.find(bytes.front()) != kWhitespace.npos || kWhitespace.find(bytes.back()) != kWhitespace.npos);
}

core::Json wrap(const Content& content, bool embeds_json) {
  const bool json = runtime::is_json(content.bytes),
             has_type = !content.type.empty() && !(json && is_json_type(content.type));
  if (json && !has_type && content.key.empty() && content.headers.empty() && !looks_wrapped(content.bytes))
    return core::Json{content.bytes};
  std::string out(kBegin);
  out += '{';
  const auto member = [&out](std::string_view name) {
    out.append(out.ends_with('{') ? "\"" : ",\"").append(name).append("\":");
  };
  if (!content.key.empty()) {
    member("key");
    append_bytes(out, content.key);
  }
  if (has_type) {
    member("type");
    append_bytes(out, content.type);
  }
  if (!content.headers.empty()) {
    member("headers");
    out += '{';
    for (auto& [name, value] : content.headers) {
      if (!out.ends_with('{')) out += ',';
      runtime::append_json_string(out, name);
      out += ':';
      append_bytes(out, value);
    }
    out += '}';
  }
  if (json && embeds_json) {
    member("json");
    out += content.bytes;
  } else if (runtime::is_utf8(content.bytes)) {
    member("text");
    runtime::append_json_string(out, content.bytes);
  } else {
    member("base64");
    out += '"';
    runtime::append_base64(out, content.bytes);
    out += '"';
  }
  return core::Json{out += "}}"};
}

}  // namespace

core::Json payload_of(const Content& content) { return wrap(content, !has_outer_whitespace(content.bytes)); }
core::Json payload_of(const core::Record& record) { return payload_of(copy_of(record)); }
std::string digest_text_of(const core::Record& record) { return wrap(copy_of(record), true).text; }

Content copy_of(const core::Record& record) {
  Content content{std::string(record.value_bytes()), std::string(record.content_type), std::string(record.key_bytes())};
  for (const auto& header : record.headers) content.headers.emplace_back(header.name, header.value.value_or(""));
  return content;
}

core::Record view_of(const Content& content, std::string& header_buffer) {
  header_buffer.clear();
  for (const auto& [name, value] : content.headers) core::append_header(header_buffer, {name, value});
  core::Record record{.value = content.bytes, .content_type = content.type, .headers = {header_buffer}};
  if (!content.key.empty()) record.key = content.key;
  return record;
}

Result<Content> content_of(const core::Json& payload) {
  Content content;
  dom::parser parser;
  dom::object outer, message;
  std::string copy;
  const bool wrapped = looks_wrapped(payload.text) && [&] {
    copy = payload.text;
    runtime::replace_large_numbers(copy);
    return !parser.parse(copy).get(outer) && outer.size() == 1 && !outer[kMember].get(message);
  }();
  if (!wrapped) {
    content.bytes = payload.text;
    return content;
  }
  std::size_t bodies = 0;
  for (auto [name, value] : message) {
    std::string_view text;
    if (name == "key") {
      FLEXI_TRY(content.key, read_bytes(value, name));
    } else if (name == "type") {
      FLEXI_TRY(content.type, read_bytes(value, name));
    } else if (name == "headers") {
      FLEXI_TRY(read_headers(value, content));
    } else if (name == "json") {
      ++bodies;
      content.bytes = runtime::text_of_field(runtime::text_of_field(payload.text, kMember), "json");
      if (content.bytes.empty()) content.bytes = "null";
    } else if (name == "text") {
      ++bodies;
      if (value.get(text)) return bad_member(name, " must be a string");
      content.bytes = text;
    } else if (name == "base64") {
      ++bodies;
      auto bytes = value.get(text) ? std::nullopt : runtime::base64_decode_any(text);
      if (!bytes) return bad_member(name, " must be base64");
      content.bytes = std::move(*bytes);
    } else {
      return bad_member(name, " is unknown: the fields are key, type, headers, and one of json, text, base64");
    }
  }
  if (bodies != 1) return core::invalid_argument("$message requires exactly one of json, text and base64");
  FLEXI_TRY(check_headers(content));
  return content;
}

std::string key_of(const core::Json& payload) {
  if (!looks_wrapped(std::string_view(payload.text).substr(0, kBegin.size() + 16)) || !payload.text.contains("\"key\""))
    return {};
  auto content = content_of(payload);
  return content ? std::move(content.value().key) : std::string();
}

std::string type_of(const core::Record& record) {
  if (!record.content_type.empty()) return std::string(record.content_type);
  if (runtime::is_json(record.value_bytes())) return "application/json";
  return runtime::is_utf8(record.value_bytes()) ? "text/plain; charset=utf-8" : "application/octet-stream";
}

std::string type_of(const Content& content) {
  return type_of(core::Record{.value = content.bytes, .content_type = content.type});
}

}  // namespace flexi::drivers::wire
