// SPDX-License-Identifier: Apache-2.0
#include "services/mail/mime_decoding.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::services::mail {

namespace {

constexpr std::size_t kMaxDecodedFieldBytes = 8 * 1024;

std::optional<char> hex_byte(std::string_view digits) {
  std::uint8_t byte = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16);
  if (error != std::errc() || end - digits.data() != 2) return std::nullopt;
  return static_cast<char>(byte);
}

struct EncodedWord {
  std::string_view charset;
  std::string bytes;
  std::size_t length;
};

/// "=?charset?Q?text?=" at the start of `text`.
std::optional<EncodedWord> leading_encoded_word(std::string_view text) {
  if (!text.starts_with("=?")) return std::nullopt;
  const auto mark = text.find('?', 2);
  if (mark == std::string_view::npos || mark + 2 >= text.size() || text[mark + 2] != '?') return std::nullopt;
  const auto end = text.find('?', mark + 3);
  if (end == std::string_view::npos || text.substr(end, 2) != "?=") return std::nullopt;
  const auto charset = text.substr(2, mark - 2);
  EncodedWord word{charset.substr(0, charset.find('*')), std::string(text.substr(mark + 3, end - mark - 3)), end + 2};
  const char encoding = text[mark + 1];
  if (encoding == 'b' || encoding == 'B') {
    word.bytes = decode_base64_body(word.bytes);
  } else if (encoding == 'q' || encoding == 'Q') {
    std::replace(word.bytes.begin(), word.bytes.end(), '_', ' ');
    word.bytes = decode_quoted_printable(word.bytes);
  } else {
    return std::nullopt;
  }
  return word;
}

/// Decodes `first` and the encoded-words that follow it, and removes them from `text`. Some programs split a character
/// between two words.
std::string take_encoded_words(std::string_view& text, EncodedWord first) {
  std::string decoded;
  auto run = std::move(first);
  text.remove_prefix(run.length);
  for (;;) {
    const auto gap = std::min(text.find_first_not_of(" \t"), text.size());
    auto next = leading_encoded_word(text.substr(gap));
    if (!next) return decoded + text_in_utf8(std::move(run.bytes), run.charset);
    text.remove_prefix(gap + next->length);
    if (next->charset == run.charset) {
      run.bytes += next->bytes;
    } else {
      decoded += text_in_utf8(std::move(run.bytes), run.charset);
      run = std::move(*next);
    }
  }
}

/// Removes a token or a quoted string from the front of `text`.
std::string take_parameter_value(std::string_view& text) {
  text = runtime::trimmed(text);
  std::string value;
  std::size_t end = 0;
  if (text.starts_with('"')) {
    for (end = 1; end < text.size() && text[end] != '"'; ++end) {
      if (text[end] == '\\' && end + 1 < text.size()) ++end;
      value += text[end];
    }
  } else {
    end = std::min(text.find(';'), text.size());
    value = runtime::trimmed(text.substr(0, end));
  }
  text.remove_prefix(end);
  return value;
}

using ParameterMap = std::map<std::string, std::string>;

ParameterMap parameters_in(std::string_view value) {
  ParameterMap all;
  for (auto at = value.find(';'); at != std::string_view::npos; at = value.find(';')) {
    value.remove_prefix(at + 1);
    const auto equals = value.find_first_of("=;");
    if (equals == std::string_view::npos || value[equals] == ';') continue;
    auto name = runtime::in_lower_case(runtime::trimmed(value.substr(0, equals)));
    value.remove_prefix(equals + 1);
    all.emplace(std::move(name), take_parameter_value(value));
  }
  return all;
}

/// Splits "charset'language'text".
std::pair<std::string, std::string> split_extended_value(const std::string& value) {
  const auto first = value.find('\'');
  const auto second = first == std::string::npos ? first : value.find('\'', first + 1);
  if (second == std::string::npos) return {"", runtime::percent_decode(value)};
  return {value.substr(0, first), runtime::percent_decode(std::string_view(value).substr(second + 1))};
}

/// The value of `name*`, or of `name*0`, `name*1` and so on.
std::string extended_parameter(const ParameterMap& all, const std::string& name) {
  if (const auto whole = all.find(name + "*"); whole != all.end()) {
    auto [charset, bytes] = split_extended_value(whole->second);
    return text_in_utf8(std::move(bytes), charset);
  }
  std::string charset, bytes;
  for (std::size_t i = 0;; ++i) {
    const auto piece = name + "*" + std::to_string(i);
    const auto plain = all.find(piece), encoded = all.find(piece + "*");
    if (plain != all.end()) bytes += plain->second;
    else if (encoded == all.end()) return text_in_utf8(std::move(bytes), charset);
    else if (i == 0) std::tie(charset, bytes) = split_extended_value(encoded->second);
    else bytes += runtime::percent_decode(encoded->second);
  }
}

}  // namespace

std::string decode_quoted_printable(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size());
  for (auto at = text.find('='); at != std::string_view::npos; at = text.find('=')) {
    bytes.append(text.substr(0, at));
    text.remove_prefix(at + 1);
    const auto padding = std::min(text.find_first_not_of(" \t"), text.size());
    if (const auto byte = hex_byte(text.substr(0, 2))) {
      bytes += *byte;
      text.remove_prefix(2);
    } else if (text.substr(padding).starts_with("\r\n")) {
      text.remove_prefix(padding + 2);
    } else if (!text.empty()) {
      bytes += '=';
    }
  }
  return bytes.append(text);
}

std::string decode_base64_body(std::string_view text) {
  static constexpr auto kValues = [] {
    constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    std::array<int, 256> values{};
    values.fill(-1);
    for (int value = 0; const char c : kAlphabet) values[static_cast<unsigned char>(c)] = value++;
    return values;
  }();
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  unsigned bits = 0, count = 0;
  for (const unsigned char c : text) {
    if (c == '=') count = 0;
    if (kValues[c] < 0) continue;
    bits = bits << 6 | static_cast<unsigned>(kValues[c]);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  return bytes;
}

std::string text_in_utf8(std::string bytes, std::string_view charset) {
  const auto name = runtime::in_lower_case(charset);
  const bool is_known = runtime::is_one_byte_charset(name) || runtime::is_many_byte_charset(name) ||
                        name == "iso-2022-jp" || name == "utf-16" || name == "utf-16le" || name == "utf-16be";
  if (is_known && !name.contains('/')) {
    if (auto text = runtime::to_utf8(bytes, name)) return std::move(text).value();
  }
  if (runtime::is_utf8(bytes)) return bytes;
  std::string text;
  runtime::append_as_utf8(text, bytes, "iso-8859-1");
  return text;
}

std::string decode_header_text(std::string_view value) {
  const auto whole = text_in_utf8(std::string(utf8_prefix(value, kMaxDecodedFieldBytes)), "");
  std::string decoded;
  for (std::string_view rest = whole; !rest.empty();) {
    if (auto word = leading_encoded_word(rest)) {
      decoded += take_encoded_words(rest, std::move(*word));
    } else {
      decoded += rest.front();
      rest.remove_prefix(1);
    }
  }
  std::replace_if(decoded.begin(), decoded.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return decoded;
}

std::string header_parameter(std::string_view value, std::string_view name) {
  const auto all = parameters_in(value.substr(0, kMaxDecodedFieldBytes));
  const std::string key(name);
  if (auto extended = extended_parameter(all, key); !extended.empty()) return extended;
  const auto plain = all.find(key);
  return plain == all.end() ? std::string() : plain->second;
}

std::string_view utf8_prefix(std::string_view text, std::size_t max_bytes) {
  constexpr std::size_t kMaxContinuationBytes = 3;
  if (text.size() <= max_bytes) return text;
  auto end = max_bytes;
  while (end > 0 && max_bytes - end < kMaxContinuationBytes && (text[end] & 0xc0) == 0x80) --end;
  return text.substr(0, end);
}

}  // namespace flexi::services::mail
