// SPDX-License-Identifier: Apache-2.0
#pragma once

// Filters and groups the dead letters of any queue by reading its pages, for at most half of the caller's time.

#include <string>

#include "core/dead_letters.hpp"

namespace flexi::services::listener {

/// As in core::is_selected().
struct DeadLetterFilter {
  std::string action, reason;
};

/// The first page that has a match. If the time ends first, the page is empty and has a `next`.
core::awaitable<core::Result<core::DeadLetterPage>> find_dead_letters(core::DeadLetters& letters,
                                                                      DeadLetterFilter filter, unsigned limit,
                                                                      std::string cursor, core::CallContext context);

/// The reply to dlq.groups: one row per destination and cause, the largest first.
core::awaitable<core::Result<core::Reply>> group_dead_letters(core::DeadLetters& letters, std::string action,
                                                              core::CallContext context);

}  // namespace flexi::services::listener
