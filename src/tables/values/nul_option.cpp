// SPDX-License-Identifier: Apache-2.0
#include "tables/values/nul_option.hpp"

namespace flexi::tables {

namespace {

constexpr std::string_view kNulReplacement = "\uFFFD", kEscapedNul = "\\u0000";

}  // namespace

void NulOption::describe(runtime::OptionVisitor& v) {
  v.field("nul", name,
          "What becomes of NUL characters in text and JSON, which PostgreSQL refuses; replace writes U+FFFD",
          {.one_of = "keep, remove, replace"});
}

std::optional<std::string> NulOption::of_text(std::string_view text) const {
  if (!is_set() || !text.contains('\0')) return std::nullopt;
  std::string result;
  for (const char c : text) {
    if (c != '\0') result += c;
    else if (name == "replace") result += kNulReplacement;
  }
  return result;
}

std::optional<std::string> NulOption::of_json(std::string_view json) const {
  if (!is_set() || !json.contains(kEscapedNul)) return std::nullopt;
  std::string result;
  while (!json.empty()) {
    if (json.starts_with(kEscapedNul)) {
      if (name == "replace") result += kNulReplacement;
      json.remove_prefix(kEscapedNul.size());
      continue;
    }
    const auto next = json.substr(0, json.front() == '\\' ? 2 : 1);
    result += next;
    json.remove_prefix(next.size());
  }
  return result;
}

}  // namespace flexi::tables
