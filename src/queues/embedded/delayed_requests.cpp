// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/delayed_requests.hpp"

#include "core/timestamp.hpp"
#include "queues/embedded/queue_table.hpp"

namespace flexi::queues::embedded {

core::Result<void> each_delayed_by_users(drivers::sqlite::Database& database,
                                         const std::function<void(std::string, std::string, core::Timestamp)>& visit) {
  return database.write_now([&visit](drivers::sqlite::Connection& connection) -> core::Result<void> {
    auto rows =
        connection.use("SELECT action, caller, due_at FROM queue_messages INDEXED BY queue_due "
                       "WHERE due_at > 0 AND due_at < ?1 AND attempts = 0 AND (caller = '' OR caller LIKE 'user:%')");
    rows.bind(1, kBeingHandled);
    for (;;) {
      FLEXI_TRY(const bool has_row, rows.step());
      if (!has_row) return core::ok();
      visit(rows.text(0), rows.text(1), core::from_unix_micros(rows.integer(2)));
    }
  });
}

}  // namespace flexi::queues::embedded
