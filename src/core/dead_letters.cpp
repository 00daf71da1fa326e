// SPDX-License-Identifier: Apache-2.0
#include "core/dead_letters.hpp"

#include <algorithm>

#include "core/stored_reason.hpp"

namespace flexi::core {

namespace {

constexpr std::string_view kDecimalDigits = "0123456789";

/// "invalid_argument: orders.csv:17: …" → "invalid_argument: …"
std::string without_location(std::string_view reason) {
  const auto kind = reason.find(": ");
  const auto place = kind == reason.npos ? kind : reason.find(": ", kind + 2);
  if (place == reason.npos) return std::string(reason);
  const auto colon = reason.find_last_not_of(kDecimalDigits, place - 1);
  if (colon <= kind || colon + 1 == place || reason[colon] != ':') return std::string(reason);
  return std::string(reason.substr(0, kind)).append(reason.substr(place));
}

std::size_t end_of_string(std::string_view text, std::size_t quote) {
  auto at = quote + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

}  // namespace

std::string cause_of(std::string_view reason) {
  const auto text = without_location(reason);
  std::string cause;
  for (std::size_t at = 0; at < text.size();) {
    const auto digits_end = std::min(text.find_first_not_of(kDecimalDigits, at), text.size());
    if (digits_end > at) {
      // An HTTP status tells causes apart.
      cause += cause.ends_with(kStatusTag) ? text.substr(at, digits_end - at) : "#";
      at = digits_end;
    } else if (text[at] == '"' && cause.ends_with("\": ")) {  // the value in `column "total": "n/a"`
      cause += "\"…\"";
      at = end_of_string(text, at);
    } else {
      cause += text[at++];
    }
  }
  return cause;
}

bool is_selected(std::string_view action, std::string_view reason, std::string_view letter_action,
                 std::string_view letter_reason) {
  if (!action.empty() && action != letter_action && action != letter_action.substr(0, letter_action.find('@')))
    return false;
  return reason.empty() || cause_of(reason) == cause_of(letter_reason);
}

}  // namespace flexi::core
