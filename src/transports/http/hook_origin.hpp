// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a hook takes from a request's query and headers.

#include <span>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "transports/http/hooks.hpp"

namespace flexi::transports::http {

struct HookQuery {
  std::string origin{};   ///< the kept fields, encoded as Request::origin, in the order of their names
  std::string message{};  ///< of a GET: a JSON object of strings
  std::string warning{};  ///< about the first field that is dropped
};

/// @param kept normalized names of origin(), without credentials
/// @return invalid_argument if a field that would be stored is repeated or badly encoded, or if a GET has no field
core::Result<HookQuery> read_hook_query(const HookRequest& request, std::span<const std::string> kept);
/// Appends the kept headers, and the sender's address.
void append_hook_origin(std::string& origin, const HookRequest& request, std::span<const std::string> kept);

}  // namespace flexi::transports::http
