// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "runtime/config/references.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {

/// The query of an HTTP address belongs to its server, so our options are in the fragment, which is never sent:
/// "https://host/path?a=1#every=1m".
/// @return the position of that '#'; npos if there is none, or it is not followed by an option
inline std::size_t find_option_fragment(std::string_view address) {
  if (!address.starts_with("http") && !address.starts_with("${")) return address.npos;
  const auto parts = split_unexpanded_url(address);
  const auto hash =
      find_outside_references(address, "#", parts.login.empty() ? 0 : parts.authority_offset() + parts.login.size());
  const auto name_end = hash == address.npos ? hash : address.find_first_of("=/?", hash);
  return name_end != address.npos && address[name_end] == '=' ? hash : address.npos;
}

}  // namespace flexi::runtime
