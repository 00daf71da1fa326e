// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::drivers::wire {

/// What message systems bring and take: any bytes, with what is to know of them. The payload of an action of the user's
/// own is one.
struct Content {
  static constexpr std::size_t kMaxHeaders = 64, kMaxHeaderBytes = 8192;
  using Headers = std::vector<std::pair<std::string, std::string>>;

  std::string bytes;
  std::string type{};  ///< "text/csv"; empty: nobody said
  std::string key{};   ///< messages of one key keep their order; empty: none
  Headers headers{};
  friend bool operator==(const Content&, const Content&) = default;
};

/// As a payload, which is JSON on every wire and in every queue. JSON alone stays byte for byte as it is; all else, and
/// JSON with a key, a type or headers, stands inside {"$message":{"key","type","headers",and one of
/// "json","text","base64"}}.
core::Json payload_of(const Content& content);
/// What payload_of was given. Callers of the broker may write such an object themselves.
/// @return invalid_argument that names the member of "$message" that is wrong, or where there are too many headers
core::Result<Content> content_of(const core::Json& payload);
/// The key alone, at the cost of a look at the first characters where there is none.
std::string key_of(const core::Json& payload);
/// Content::type; where nobody said one, what the bytes look like: application/json, text/plain or
/// application/octet-stream.
std::string type_of(const Content& content);

/// Null becomes empty; header types and the event time are dropped.
Content copy_of(const core::Record& record);
/// An empty key becomes null.
/// @param header_buffer is overwritten, and must outlive the result
core::Record view_of(const Content& content, std::string& header_buffer);
core::Json payload_of(const core::Record& record);
std::string type_of(const core::Record& record);
/// The text that stored ids are digests of. Unlike payload_of(), it embeds JSON even if that has outer whitespace.
std::string digest_text_of(const core::Record& record);

}  // namespace flexi::drivers::wire
