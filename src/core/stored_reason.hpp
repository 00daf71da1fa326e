// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues and journals store a dead letter's reason as one string, so its fields are part of their formats.
//
// Format: KIND ": " [FILE ":" LINE ": "] TEXT. An HTTP status in TEXT follows kStatusTag. The rest of TEXT may be
// reworded.

#include <string>
#include <string_view>

#include "core/error.hpp"

namespace flexi::core {

inline constexpr std::string_view kStatusTag = "answered ";

/// Dead letters with different statuses are in different groups.
/// @param peer such as "the service"
inline std::string describe_status(std::string_view peer, long status) {
  return std::string(peer).append(" ").append(kStatusTag).append(std::to_string(status));
}

inline std::string_view without_kind(std::string_view reason) {
  const auto end = reason.find(": ");
  const bool has_kind = end != reason.npos && error_kind_from(reason.substr(0, end));
  return has_kind ? reason.substr(end + 2) : reason;
}

}  // namespace flexi::core
