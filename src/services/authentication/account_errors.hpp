// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "core/error.hpp"
#include "runtime/text/json.hpp"

namespace flexi::services::authentication {

/// Adds the member `code` to an error's response, for clients that must act on it. schemas/openapi.yaml lists the
/// codes.
/// @param code a constant
/// @param data a JSON object; empty: there is none
inline core::Error with_client_code(std::string_view code, core::Error error, std::string_view data = {}) {
  runtime::JsonWriter json;
  json.begin_object().field("error", true).field("code", code);
  if (!data.empty()) json.key("data").raw(data);
  error.code = code;
  error.answer = json.end_object().take();
  return error;
}

}  // namespace flexi::services::authentication
