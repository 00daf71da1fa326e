// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/body_text.hpp"

#include <simdjson.h>

#include <algorithm>

#include "runtime/text/charset.hpp"
#include "runtime/text/gzip.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::drivers::wire {

namespace {

constexpr std::size_t kLongestName = 20;

/// In small letters; empty where it can't be a charset's name.
std::string name_of(std::string_view text) {
  text = text.substr(0, text.find_first_of("; \t"));
  if (text.starts_with('"')) text = text.substr(1, text.find('"', 1) - 1);
  std::string name;
  for (char c : text.substr(0, kLongestName + 1)) {
    const char small = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
    if (!(small >= 'a' && small <= 'z') && !(small >= '0' && small <= '9') && small != '-' && small != '_') return {};
    name += small;
  }
  return name.size() > kLongestName ? std::string() : name;
}

/// "iso-8859-1" of "text/plain; charset=ISO-8859-1". Source: RFC 9110 section 8.3.2
std::string declared_charset(std::string_view content_type) {
  constexpr std::string_view kParameter = "charset=";
  const auto at = std::search(content_type.begin(), content_type.end(), kParameter.begin(), kParameter.end(),
                              [](char a, char b) { return (a | 0x20) == (b | 0x20); });
  return at == content_type.end()
             ? std::string()
             : name_of(content_type.substr(static_cast<std::size_t>(at - content_type.begin()) + kParameter.size()));
}

/// The charset to read the body by; empty: UTF-8.
core::Result<std::string> charset_of(std::string_view body, std::string_view content_type,
                                     std::string_view content_encoding) {
  auto declared = declared_charset(content_type);
  if (declared.empty()) declared = name_of(content_encoding);  // where clients of RabbitMQ put it
  if (runtime::is_many_byte_charset(declared)) return declared;
  // Many programs declare ISO-8859-1 whatever they send, and what is written in it is next to never valid UTF-8.
  if (declared.empty() || simdjson::validate_utf8(body)) return std::string();
  if (runtime::is_one_byte_charset(declared)) return declared;
  return core::invalid_argument("the body's encoding is not supported (" + declared +
                                "): send UTF-8, uncompressed or compressed with gzip or deflate");
}

core::Error too_large(std::size_t max_bytes) {
  return core::invalid_argument("the body must be at most " + std::to_string(max_bytes) + " bytes after decompression");
}

/// gzip's first bytes, or zlib's, with which no JSON begins. Source: RFC 1952 section 2.3.1, RFC 1950 section 2.2
bool is_packed(std::string_view body) {
  if (body.starts_with("\x1f\x8b")) return true;
  return body.size() > 2 && body[0] == 'x' && ('x' * 256 + static_cast<unsigned char>(body[1])) % 31 == 0;
}

}  // namespace

core::Result<std::string_view> body_text(std::string_view body, std::string_view content_type,
                                         std::string_view content_encoding, std::size_t max_bytes,
                                         std::string& buffer) {
  if (is_packed(body)) {
    auto unpacked = runtime::gunzip(body, max_bytes);
    if (!unpacked && unpacked.error().kind == core::ErrorKind::overloaded) return too_large(max_bytes);
    if (!unpacked) return core::invalid_argument("the compressed body is damaged");
    buffer = std::move(unpacked).value();
    body = buffer;
  }
  const auto start = runtime::start_of_text(body);
  const bool is_utf8 = start.encoding == runtime::Encoding::utf8;
  if (is_utf8 && start.mark_bytes > 0 && body.size() > start.mark_bytes) return body.substr(start.mark_bytes);
  std::string charset;
  if (!is_utf8 && body.size() > 2 && body.size() % 2 == 0) {
    charset = runtime::charset_of(start.encoding);
    body.remove_prefix(start.mark_bytes);
  } else {
    FLEXI_TRY(charset, charset_of(body, content_type, content_encoding));
  }
  if (charset.empty()) return body;
  FLEXI_TRY(auto text, runtime::to_utf8(body, charset));
  if (text.size() > max_bytes) return too_large(max_bytes);
  buffer = std::move(text);
  return std::string_view(buffer);
}

}  // namespace flexi::drivers::wire
