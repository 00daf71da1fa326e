// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/retention_guard.hpp"
#include "stores/sqlite/log_store.hpp"

namespace flexi::stores::sqlite {

/// What retention would remove from the log now. It costs little where that is little. By size, entries are estimated:
/// reading the length of each would take too long.
core::Result<runtime::Removal> removal_of(drivers::sqlite::Connection& connection, const LogStoreOptions& options);

}  // namespace flexi::stores::sqlite
