// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/dead_letters.hpp"

namespace flexi::services::listener {

/// One page of the dead letters of several stores, newest first across all of them. Fails if any store fails.
/// The cursor consists of the stores' own cursors, so it stays valid when dead letters are removed between pages.
core::awaitable<core::Result<core::DeadLetterPage>>
list_merged(std::vector<std::reference_wrapper<core::DeadLetters>> stores, unsigned limit, std::string cursor,
            core::CallContext context);

}  // namespace flexi::services::listener
