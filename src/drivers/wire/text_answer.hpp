// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "core/reply.hpp"

namespace flexi::drivers::wire {

/// Reply::remarks of a service's answer that was not JSON, whose `data` is therefore no value that the service chose.
inline constexpr std::string_view kTextAnswer = "the service's answer is not JSON";

/// Reads the body of a custom service's 2xx that is not JSON, such as "OK".
/// @return a reply with the text as a JSON string, or as binary_answer() if it is not UTF-8; `internal` for an HTML
///         document, which may be a proxy's, and for damaged JSON that contains `"error":true`
core::Result<core::Reply> read_text_answer(std::string_view body, std::string_view content_type);

/// Whether the type names a format of bytes, such as a PDF or an image, which must not be decoded as text.
bool is_binary_type(std::string_view content_type, std::string_view body);

/// A reply whose data is {"content_type":"application/pdf","base64":"JVBER…"}.
core::Reply binary_answer(std::string_view body, std::string_view content_type);

}  // namespace flexi::drivers::wire
