// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/percent_coding.hpp"

#include <boost/url/grammar/hexdig_chars.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

namespace flexi::runtime {

namespace {

std::string with_escapes(std::string_view text, auto is_encoded) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    if (is_encoded(c)) out += percent_escape(c);
    else out += c;
  }
  return out;
}

/// @param plus what '+' stands for
std::string without_escapes(std::string_view text, char plus) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto byte = leading_escape(text);
    out += byte.value_or(text.front() == '+' ? plus : text.front());
    text.remove_prefix(byte ? 3 : 1);
  }
  return out;
}

}  // namespace

std::string percent_escape(char byte) {
  constexpr std::string_view kHexDigits = "0123456789ABCDEF";
  const auto value = static_cast<unsigned char>(byte);
  return {'%', kHexDigits[value >> 4], kHexDigits[value & 15]};
}

std::string percent_encode(std::string_view text, std::string_view keep) {
  return with_escapes(text, [keep](char c) { return !boost::urls::unreserved_chars(c) && !keep.contains(c); });
}

std::string percent_encode_only(std::string_view text, std::string_view characters) {
  return with_escapes(text, [characters](char c) { return characters.contains(c); });
}

std::string percent_encode_if(std::string_view text, bool (*is_encoded)(unsigned char)) {
  return with_escapes(text, [is_encoded](char c) { return is_encoded(static_cast<unsigned char>(c)); });
}

std::optional<char> leading_escape(std::string_view text) {
  using boost::urls::grammar::hexdig_chars;
  using boost::urls::grammar::hexdig_value;
  if (text.size() < 3 || text[0] != '%' || !hexdig_chars(text[1]) || !hexdig_chars(text[2])) return std::nullopt;
  return static_cast<char>(hexdig_value(text[1]) * 16 + hexdig_value(text[2]));
}

bool has_broken_escape(std::string_view text) {
  for (auto at = text.find('%'); at != text.npos; at = text.find('%', at + 1))
    if (!leading_escape(text.substr(at))) return true;
  return false;
}

std::string percent_decode(std::string_view text) { return without_escapes(text, '+'); }

std::string form_decode(std::string_view text) { return without_escapes(text, ' '); }

}  // namespace flexi::runtime
