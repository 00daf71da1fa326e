// SPDX-License-Identifier: Apache-2.0
#include <limits>
#include <vector>

#include "core/timestamp.hpp"
#include "stores/sqlite/log_index.hpp"
#include "stores/sqlite/log_removal.hpp"
#include "stores/sqlite/log_store.hpp"

namespace flexi::stores::sqlite {

using drivers::sqlite::Connection;

namespace {

// What one idle step may do: some milliseconds, during which writes wait.
constexpr std::int64_t kIndexRows = 500, kPurgeRows = 200;
constexpr std::size_t kIndexBytes = 256 * 1024, kPurgeBytes = 1024 * 1024;

/// Runs `step` so that a failure undoes it and nothing else of the transaction.
core::Result<bool> in_savepoint(Connection& connection, auto step) {
  FLEXI_TRY(connection.use("SAVEPOINT log_upkeep").run());
  core::Result<bool> more = step();
  // A full disk may have ended the whole transaction, and the savepoint with it.
  if (!connection.in_transaction()) return more ? core::Result<bool>(core::internal("internal error", "the transaction is gone")) : more;
  if (!more) {
    FLEXI_TRY(connection.use("ROLLBACK TO log_upkeep").run());
  }
  FLEXI_TRY(connection.use("RELEASE log_upkeep").run());
  return more;
}

struct Purged {
  std::int64_t indexed_bytes = 0;
  std::int64_t entries = 0;
};

/// Removes one entry from the table and from the indexes of single entries.
core::Result<void> remove_entry(Connection& connection, std::int64_t seq, bool indexed) {
  if (indexed) {
    {
      auto forget = connection.use("DELETE FROM log_names WHERE (name, created_at, seq) = (SELECT name, created_at, seq FROM log_entries WHERE seq = ?1)");
      forget.bind(1, seq);
      FLEXI_TRY(forget.run());
    }
    {
      auto forget = connection.use("DELETE FROM log_extras WHERE (name, created_at, seq) IN "
                                   "(SELECT key || '=' || value, created_at, seq FROM log_entries, json_each(extras) WHERE seq = ?1)");
      forget.bind(1, seq);
      FLEXI_TRY(forget.run());
    }
    auto forget = connection.use("DELETE FROM log_traces WHERE trace_id = (SELECT trace_id FROM log_entries WHERE seq = ?1) AND seq = ?1");
    forget.bind(1, seq);
    FLEXI_TRY(forget.run());
  }
  auto remove = connection.use("DELETE FROM log_entries WHERE seq = ?1");
  remove.bind(1, seq);
  return remove.run();
}

/// @param removed  how many entries went
core::Result<bool> purge(Connection& connection, const LogStoreOptions& options, std::size_t& removed) {
  std::int64_t indexed = 0, bytes = 0;
  {
    auto state = connection.use("SELECT indexed_seq, indexed_bytes FROM log_index_state");
    FLEXI_TRY(auto found, state.step());
    if (!found) return core::internal("internal error", "log_index_state is empty");
    indexed = state.integer(0);
    bytes = state.integer(1);
  }
  const auto max_bytes = options.retention_max_bytes > 0 ? options.retention_max_bytes : std::numeric_limits<std::int64_t>::max();
  const auto oldest_kept = options.retention_age.count() > 0 ? core::to_unix_micros(std::chrono::system_clock::now() - options.retention_age)
                                                             : std::numeric_limits<std::int64_t>::min();
  struct Victim {
    std::int64_t seq;
    bool indexed;
  };
  std::vector<Victim> victims;
  std::size_t read_bytes = 0;
  const auto bytes_before = bytes;
  bool more = false;
  {
    auto rows = connection.use("SELECT seq, id, name, length(CAST(data AS BLOB)), created_at, length(CAST(extras AS BLOB)) FROM log_entries ORDER BY created_at, seq");
    for (;;) {
      FLEXI_TRY(auto found, rows.step());
      if (!found || (rows.integer(4) >= oldest_kept && bytes <= max_bytes)) break;
      if ((more = victims.size() >= kPurgeRows || read_bytes >= kPurgeBytes)) break;
      const auto name = rows.text_view(2).size(), data = static_cast<std::size_t>(rows.integer(3));
      victims.push_back({rows.integer(0), rows.integer(0) <= indexed});
      read_bytes += name + data;
      if (victims.back().indexed) bytes -= counted_bytes(rows.text_view(1).size(), name, data, static_cast<std::size_t>(rows.integer(5)));
    }
  }
  if (victims.empty()) return false;
  for (auto& victim : victims) {
    FLEXI_TRY(remove_entry(connection, victim.seq, victim.indexed));
  }
  FLEXI_TRY(forget_removed(connection, bytes_before - bytes));
  removed = victims.size();
  return more;
}

}  // namespace

bool LogUpkeep::index_some(Connection& connection) const {
  // A failure (a full disk) is not ours to report: the writes that the same disk refuses do, and the next call tries again.
  auto more = in_savepoint(connection, [&]() -> core::Result<bool> {
    FLEXI_TRY(auto state, index_rows(connection, kIndexRows, kIndexBytes));
    return state.indexed < state.newest;
  });
  return more && more.value();
}

bool LogUpkeep::purge_some(Connection& connection) const {
  if (options_.retention_age.count() <= 0 && options_.retention_max_bytes <= 0) return false;
  if (guard_ && !guard_->may_remove([&] { return removal_of(connection, options_); })) return false;
  std::size_t removed = 0;
  auto more = in_savepoint(connection, [&] { return purge(connection, options_, removed); });
  if (guard_ && more) guard_->removed(removed, !more.value());
  return more && more.value();
}

bool LogUpkeep::operator()(Connection& connection) const {
  const bool more_to_index = index_some(connection);
  if (!connection.in_transaction()) return false;
  return purge_some(connection) || more_to_index;
}

}  // namespace flexi::stores::sqlite
