// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/log_removal.hpp"

#include <limits>

#include "core/timestamp.hpp"
#include "stores/sqlite/log_index.hpp"

namespace flexi::stores::sqlite {

using drivers::sqlite::Connection;
using runtime::Removal;

namespace {

core::Result<std::uint64_t> count_at_most(Connection& connection, std::int64_t most) {
  auto row = connection.use("SELECT count(*) FROM (SELECT 1 FROM log_entries LIMIT ?1)");
  row.bind(1, most);
  FLEXI_TRY(row.step());
  return static_cast<std::uint64_t>(row.integer(0));
}

core::Result<Removal> removal_by_age(Connection& connection, std::chrono::milliseconds age) {
  Removal removal;
  if (age.count() <= 0) return removal;
  auto row = connection.use("SELECT count(*) FROM log_entries WHERE created_at < ?1");
  row.bind(1, core::to_unix_micros(std::chrono::system_clock::now() - age));
  FLEXI_TRY(row.step());
  removal.going = static_cast<std::uint64_t>(row.integer(0));
  FLEXI_TRY(removal.there, count_at_most(connection, 2 * row.integer(0)));
  return removal;
}

/// Entries are counted as they are indexed. Those that wait for it are taken to be as long as the first of them.
core::Result<std::int64_t> bytes_there(Connection& connection) {
  FLEXI_TRY(auto state, read_index_state(connection));
  auto counted = connection.use("SELECT indexed_bytes FROM log_index_state");
  FLEXI_TRY(counted.step());
  auto waiting = connection.use("SELECT coalesce(avg(length(name) + length(data)), 0) FROM (SELECT name, data FROM "
                                "log_entries WHERE seq > ?1 ORDER BY seq LIMIT 100)");
  waiting.bind(1, state.indexed);
  FLEXI_TRY(waiting.step());
  return counted.integer(0) + (state.newest - state.indexed) * waiting.integer(0);
}

core::Result<Removal> removal_by_size(Connection& connection, std::int64_t max_bytes) {
  Removal removal;
  if (max_bytes <= 0) return removal;
  FLEXI_TRY(const auto bytes, bytes_there(connection));
  if (bytes / 2 <= max_bytes) return removal;
  removal.estimated = true;
  FLEXI_TRY(removal.there, count_at_most(connection, std::numeric_limits<std::int64_t>::max()));
  removal.going = static_cast<std::uint64_t>(static_cast<double>(removal.there) *
                                             static_cast<double>(bytes - max_bytes) / static_cast<double>(bytes));
  return removal;
}

}  // namespace

core::Result<Removal> removal_of(Connection& connection, const LogStoreOptions& options) {
  FLEXI_TRY(auto by_age, removal_by_age(connection, options.retention_age));
  FLEXI_TRY(auto by_size, removal_by_size(connection, options.retention_max_bytes));
  auto removal = by_size.going > by_age.going ? by_size : by_age;
  if (!removal.is_most()) return removal;
  auto rows =
      connection.use("SELECT DISTINCT name FROM (SELECT name FROM log_entries ORDER BY created_at, seq LIMIT 1000)");
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return removal;
    removal.owners.insert(rows.text(0));
  }
}

}  // namespace flexi::stores::sqlite
