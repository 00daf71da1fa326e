// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/key_store.hpp"
#include "drivers/postgres/database.hpp"

namespace flexi::stores::postgres {

/// API keys in public.flexi_api_keys. The first insert creates the table, so a role without CREATE keeps serving logins
/// after an upgrade.
/// Lifetime/threads: `database` outlives the store
std::unique_ptr<core::KeyStore> open_key_store(drivers::postgres::Database& database);

}  // namespace flexi::stores::postgres
