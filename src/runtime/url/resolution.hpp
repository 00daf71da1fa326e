// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

/// The URL that a link or redirect leads to, percent-encoded and without a fragment. Existing escapes stay as they are,
/// because servers sign them.
/// Source: RFC 3986 section 5.2
std::string resolve_url(std::string_view base_url, std::string_view reference);

/// The origin of an HTTP URL, in lower case and without its default port.
std::string normalized_origin(std::string_view url);

}  // namespace flexi::runtime
