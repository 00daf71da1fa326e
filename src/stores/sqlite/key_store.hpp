// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/key_store.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::stores::sqlite {

/// API keys in `database`, which outlives the store. Creates or migrates its table first.
core::Result<std::unique_ptr<core::KeyStore>> open_key_store(drivers::sqlite::Database& database);

}  // namespace flexi::stores::sqlite
