// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the boundaries of tokens in JSON text, for callers that need positions or the original spelling. To read
// values, use JsonMembers or simdjson. Nothing here validates: on text that is not JSON, a function stays within the
// text, but its result may be meaningless. Source: RFC 8259

#include <cstddef>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// @param c a byte or a UTF-16 code unit
constexpr bool is_json_space(auto c) { return c <= ' ' && (c == ' ' || c == '\n' || c == '\r' || c == '\t'); }

/// simdjson's raw tokens reach to the next token, so they may end in whitespace.
inline std::string_view without_trailing_space(std::string_view json) {
  while (!json.empty() && is_json_space(json.back())) json.remove_suffix(1);
  return json;
}

/// Appends JSON without the whitespace between its tokens. Strings and numbers stay as they were written.
void append_without_whitespace(std::string& out, std::string_view json);

/// @param at inside a string, and not inside an escape
/// @return the position of its closing quote; if there is none, the position at or after json.size() where a scan of
/// more text resumes
inline std::size_t closing_quote(std::string_view json, std::size_t at) {
  for (; at < json.size() && json[at] != '"'; ++at)
    if (json[at] == '\\') [[unlikely]]
      ++at;
  return at;
}

/// Appends the characters of a string, which never take more bytes than `escaped`.
/// @param escaped the text between its quotes
void append_unescaped(std::string& out, std::string_view escaped);

/// The length of the number that `text` begins with; 0 if it is missing or malformed.
inline std::size_t json_number_size(std::string_view text) {
  std::size_t at = 0;
  const auto take = [&](char c) {
    if (at == text.size() || text[at] != c) return false;
    ++at;
    return true;
  };
  const auto take_digits = [&] {
    const auto from = at;
    while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
    return at - from;
  };
  take('-');
  const auto whole = take_digits();
  if (whole == 0 || (whole > 1 && text[at - whole] == '0')) return 0;
  if (take('.') && take_digits() == 0) return 0;
  if (!take('e') && !take('E')) return at;
  if (!take('-')) take('+');
  return take_digits() == 0 ? 0 : at;
}

/// The next number outside strings; empty if there is none.
/// @param at outside a string; it moves to the number's end
std::string_view next_json_number(std::string_view json, std::size_t& at);

/// Whether an object, at any depth, has two members of the same name.
bool has_repeated_name(std::string_view json);

/// The end of the number, `true`, `false` or `null` at `at`.
inline std::size_t json_scalar_end(std::string_view json, std::size_t at) {
  while (at < json.size() && json[at] != ',' && json[at] != '}' && json[at] != ']' && !is_json_space(json[at])) ++at;
  return at;
}

/// The whole value that starts at `at`, or else the one separator there.
/// @param at less than json.size()
std::string_view json_value_at(std::string_view json, std::size_t at);

/// Finds where each object or array ends in a stream of them, scanning every byte once.
class JsonFrames {
 public:
  /// @param bytes all that has arrived since the last frame; may be longer each time
  /// @return the size of the first frame with the whitespace before it; 0: it has not ended yet. A byte that opens no
  /// bracket is a frame too
  std::size_t measure(std::string_view bytes);

 private:
  std::size_t scanned_ = 0, depth_ = 0;
  bool in_string_ = false;
};

}  // namespace flexi::runtime
