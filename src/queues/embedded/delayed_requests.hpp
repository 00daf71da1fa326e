// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "core/request.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::queues::embedded {

/// Visits the requests that users and anonymous callers have delayed. Blocks; for the start-up.
/// @param database has the tables of an EmbeddedQueue
core::Result<void>
each_delayed_by_users(drivers::sqlite::Database& database,
                      const std::function<void(std::string action, std::string caller, core::Timestamp due)>& visit);

}  // namespace flexi::queues::embedded
