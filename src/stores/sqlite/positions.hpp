// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/positions.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::stores::sqlite {

/// @param database outlives it
core::Result<std::unique_ptr<core::Positions>> open_positions(drivers::sqlite::Database& database);

}  // namespace flexi::stores::sqlite
