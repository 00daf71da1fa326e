// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/result.hpp"

namespace flexi::transports::http {

/// The name in Entry::origin under which a hook stores a request for its webhooks. origin() cannot read it, and
/// neither callers nor steps can set it.
inline constexpr std::string_view kRequestOrigin = "request";

/// A request to a hook, without its body.
/// Format: the method, path, query, and each header's name and value, as core::append_sized() writes them.
struct ReceivedRequest {
  std::string method{};
  std::string path{}, query{};  ///< after /hooks/ACTION, and still percent-encoded
  std::vector<std::pair<std::string, std::string>> headers{};

  std::string encode() const;
  static ReceivedRequest decode(std::string_view bytes);

  /// The first of that name; empty if there is none.
  std::string_view header(std::string_view name) const;
  std::optional<std::string> joined_header(std::string_view name) const;
  /// Appends the path and the query to those of a destination.
  std::string target_below(std::string_view configured) const;

  /// Without the headers that concern only one connection.
  /// @return invalid_argument if a receiver might read the path as one outside the destination's
  core::Result<ReceivedRequest> for_forwarding() const;
  /// Signatures stay.
  /// @param signature_header a further header that holds one
  void remove_credentials(std::string_view signature_header);
};

}  // namespace flexi::transports::http
