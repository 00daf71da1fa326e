// SPDX-License-Identifier: Apache-2.0
#include "formats/logs/logfmt.hpp"

#include <algorithm>
#include <cctype>

#include "runtime/config/typed_values.hpp"

namespace flexi::formats::logs {

namespace {

bool is_logfmt_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) || c == '_' || c == '.' || c == '-' || c == '@' || c == '/' || c >= 0x80;
  });
}

/// @param text begins with the opening quote
/// @return the bytes taken; 0: it is not closed
std::size_t unquote(std::string_view text, std::string& value) {
  constexpr std::string_view kLetters = "nrt\"\\", kMeanings = "\n\r\t\"\\";
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == '"') return at + 1;
    const auto escape = text[at] == '\\' && at + 1 < text.size() ? kLetters.find(text[at + 1]) : kLetters.npos;
    value += escape == kLetters.npos ? text[at] : kMeanings[escape];
    if (escape != kLetters.npos) ++at;
  }
  return 0;
}

/// As unquote(). Only a quote at the end of a word closes the value, so it may contain apostrophes.
std::size_t unquote_single(std::string_view text, std::string_view separators, std::string& value) {
  for (std::size_t at = 1; at < text.size(); ++at) {
    const char next = at + 1 < text.size() ? text[at + 1] : separators.front();
    if (text[at] == '\'' && separators.contains(next)) return at + 1;
    if (text[at] == '\'' && text[at - 1] == '=') return 0;  // it opens the next value
    if (text[at] == '\\' && (next == '\'' || next == '\\')) ++at;
    value += text[at];
  }
  return 0;
}

}  // namespace

bool Logfmt::parse(std::string_view text, Mode mode, std::string_view separators) {
  const auto add = [this](std::string_view name, std::string_view value) {
    pairs_.push_back({.name = name, .kind = runtime::JsonMember::Kind::string, .text = value});
  };
  pairs_.clear();
  unescaped_.clear();
  std::size_t values = 0;
  const auto name_ends = '=' + std::string(separators);
  const auto line_end = text.find('\n');
  for (auto rest = runtime::trimmed(text.substr(0, line_end)); !rest.empty(); rest = runtime::trimmed(rest)) {
    if (separators.find(rest.front()) != separators.npos) {
      rest.remove_prefix(1);
      continue;
    }
    const auto name = rest.substr(0, rest.find_first_of(name_ends));
    rest.remove_prefix(name.size());
    if (mode == Mode::detect ? !rest.starts_with('=') || !is_logfmt_name(name) : name.empty() || name.contains('"'))
      return false;
    if (!rest.starts_with('=')) {
      add(name, "true");
      continue;
    }
    rest.remove_prefix(1);
    ++values;
    if (const auto size = rest.starts_with('\'') ? unquote_single(rest, separators, unescaped_.emplace_back()) : 0;
        size > 0) {
      add(name, unescaped_.back());
      rest.remove_prefix(size);
      continue;
    }
    const bool is_quoted = rest.starts_with('"');
    const auto size =
        is_quoted ? unquote(rest, unescaped_.emplace_back()) : std::min(rest.find_first_of(separators), rest.size());
    if (is_quoted && size == 0) return false;
    if (const auto quoted = rest.substr(0, size); is_quoted && quoted.contains("\\u"))
      if (parser_.parse(json_.assign("{\"\":").append(quoted).append("}")))
        unescaped_.back() = parser_.members().front().text;
    add(name, is_quoted ? unescaped_.back() : rest.substr(0, size));
    rest.remove_prefix(size);
  }
  if (line_end != text.npos) add("stack", text.substr(line_end + 1));
  return values >= (mode == Mode::detect ? 2 : 1);
}

}  // namespace flexi::formats::logs
