// SPDX-License-Identifier: Apache-2.0
#pragma once

// The URLs of pages. A target is a path and a query.

#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::connectors::http {

/// "https://host:8443"
std::string_view origin_of(std::string_view url);

/// The reference with rel="next" in a Link header; empty if there is none. Source: RFC 8288 section 3
core::Result<std::string> next_link(std::string_view header);

/// The target that a reference leads to. Source: RFC 3986 section 5.2
/// @return invalid_argument if it is on another server, which must not get the login
core::Result<std::string> resolve_target(std::string_view base_url, std::string_view reference);

/// As it is written.
std::optional<std::string_view> find_parameter(std::string_view url, std::string_view name);
/// Replaces or appends it, and leaves the rest of the query as it is.
std::string with_parameter(std::string url, std::string_view name, std::string_view value);

}  // namespace flexi::connectors::http
