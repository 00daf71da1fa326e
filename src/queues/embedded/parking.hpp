// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/timestamp.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::queues::embedded {

/// How many messages of each action are in a queue that nobody serves, of any format; none where the file has no queue.
core::Result<std::map<std::string, std::int64_t>> count_waiting(drivers::sqlite::Connection& connection);

/// Puts all of them among the dead letters, from where they can be replayed. Brings the queue's tables up to date.
core::Result<void> park_waiting(drivers::sqlite::Database& database, std::string_view reason, core::Timestamp now);

}  // namespace flexi::queues::embedded
