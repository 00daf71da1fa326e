// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// Still percent-encoded.
struct QueryParameter {
  std::string_view text;  ///< "name=value", or "name"
  std::string_view name, value;
};

/// Removes the first parameter of "a=1&b=2", and skips empty ones. None at the end.
std::optional<QueryParameter> take_parameter(std::string_view& query);

/// The value as it is written.
std::optional<std::string_view> find_parameter(std::string_view url, std::string_view name);
/// Encodes the name and the value.
/// @param url may be empty, to build only "?a=1&b=2"
void append_parameter(std::string& url, std::string_view name, std::string_view value);
/// Replaces or appends it, and leaves the rest of the query as it is.
std::string with_parameter(std::string url, std::string_view name, std::string_view value);

}  // namespace flexi::runtime
