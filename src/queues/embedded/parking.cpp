// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/parking.hpp"

#include "queues/embedded/queue_table.hpp"

namespace flexi::queues::embedded {

using core::Result;
using drivers::sqlite::Connection;

Result<std::map<std::string, std::int64_t>> count_waiting(Connection& connection) {
  std::map<std::string, std::int64_t> waiting;
  {
    auto table = connection.use("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = 'queue_messages'");
    FLEXI_TRY(auto there, table.step());
    if (!there) return waiting;
  }
  auto rows = connection.use("SELECT action, count(*) FROM queue_messages GROUP BY action");
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return waiting;
    waiting.emplace(rows.text(0), rows.integer(1));
  }
}

Result<void> park_waiting(drivers::sqlite::Database& database, std::string_view reason, core::Timestamp now) {
  FLEXI_TRY(database.migrate("queue", QueueTable::migrations()));
  const QueueOptions options;
  QueueTable table(options);
  return database.write_now([&](Connection& connection) -> Result<void> {
    table.begin();
    FLEXI_TRY(table.bury_all(connection, reason, core::to_unix_micros(now)));
    return table.flush(connection);
  });
}

}  // namespace flexi::queues::embedded
