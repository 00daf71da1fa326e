// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/copy/copy_addresses.hpp"
#include "core/result.hpp"

namespace flexi::apps {

/// A misspelt key would otherwise be waited for, like a missing table, or fail each row of a new table.
core::Result<void> check_upsert_keys(const CopyAddresses& addresses);

}  // namespace flexi::apps
