// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "core/reply.hpp"

namespace flexi::drivers::wire {

/// Reply::remarks of a service's answer that was not JSON, whose `data` is therefore no value that the service chose.
inline constexpr std::string_view kTextAnswer = "the service's answer is not JSON";

/// Reads the body of a custom service's 2xx that is not JSON, such as "OK".
/// @return a reply with the text as a JSON string, or without data if the body is binary; `internal` for an HTML
///         document, which may be a proxy's, and for damaged JSON that contains `"error":true`
core::Result<core::Reply> read_text_answer(std::string_view body);

}  // namespace flexi::drivers::wire
