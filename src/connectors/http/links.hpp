// SPDX-License-Identifier: Apache-2.0
#pragma once

// The URLs of pages. A target is a path and a query.

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::connectors::http {

/// The reference with rel="next" in a Link header; empty if there is none. Source: RFC 8288 section 3
core::Result<std::string> next_link(std::string_view header);

/// The target that a reference leads to.
/// @return invalid_argument if it is on another server, which must not get the login
core::Result<std::string> resolve_target(std::string_view base_url, std::string_view reference);

}  // namespace flexi::connectors::http
