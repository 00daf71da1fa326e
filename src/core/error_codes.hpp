// SPDX-License-Identifier: Apache-2.0
#pragma once

// Callers tell errors apart by Error::code, never by their text. A code is declared beside the function that sets it,
// or here if its reader does not include that header.

#include <algorithm>
#include <string_view>

#include "core/error.hpp"

namespace flexi::core {

inline constexpr std::string_view kCannotListen = "cannot-listen";
inline constexpr std::string_view kNoService = "no-service";
inline constexpr std::string_view kResponseTooLarge = "response-too-large";
inline constexpr std::string_view kEmptyResponse = "empty-response";

/// @param code a constant
inline Error with_code(std::string_view code, Error error) {
  error.code = code;
  return error;
}

/// For showing a text below or after the name of its subject, without repeating that name.
inline std::string_view without_subject(std::string_view text, std::string_view subject) {
  if (!text.starts_with(subject)) return text;
  const auto rest = text.substr(subject.size());
  // The name "redis" is not the subject of "redis://…".
  if (!rest.starts_with(": ") && !rest.starts_with(", ") && !rest.starts_with(' ')) return text;
  return rest.substr(std::min(rest.find_first_not_of(":, "), rest.size()));
}

}  // namespace flexi::core
