// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/postgres_format.hpp"

#include "stores/journal/postgres_sql.hpp"

namespace flexi::stores::journal {

namespace {

/// The first half of a node's id stands for its host and data folder.
std::string has_former_member(std::chrono::microseconds grace) {
  return "EXISTS (SELECT FROM flexi_journal_nodes n WHERE version < " + kFirstNodeVersion + " AND (expires_at > " +
         kDatabaseNow + " OR (expires_at > " + kDatabaseNow + " - " + std::to_string(grace.count()) +
         " AND NOT EXISTS (SELECT FROM flexi_journal_nodes successor WHERE successor.version >= " + kFirstNodeVersion +
         " AND successor.seen_at > n.seen_at AND substring(successor.id FOR 16) = substring(n.id FOR 16)))))";
}

}  // namespace

core::Result<bool> raise_format(ConnectionPool& pool, ConnectionPool::Lane lane,
                                std::optional<std::chrono::milliseconds> grace) {
  const auto return_unless_due = "IF (SELECT format FROM flexi_journal_state) > 1 OR " +
                                 (grace ? has_former_member(*grace) : "false") + " THEN RETURN; END IF;";
  // Every commit queues behind the lock, so it must not wait for a long reader such as pg_dump.
  const auto sql =
      "DO $$ BEGIN " + return_unless_due +
      " SET LOCAL lock_timeout = 100; LOCK flexi_journal_nodes, flexi_journal_leases; " + return_unless_due +
      " DELETE FROM flexi_journal_nodes WHERE version < " + kFirstNodeVersion +
      "; ALTER TABLE flexi_journal_nodes ADD CONSTRAINT requires_format_2 CHECK (version >= " + kFirstNodeVersion +
      "); ALTER TABLE flexi_journal_leases ALTER retries DROP DEFAULT;"
      " UPDATE flexi_journal_state SET format = 2, epoch = epoch || '+'::bytea; SET LOCAL lock_timeout = 0;"
      " EXCEPTION WHEN lock_not_available OR deadlock_detected OR insufficient_privilege THEN NULL; END $$";
  FLEXI_TRY(pool.ask(sql, {}, lane));
  FLEXI_TRY(const auto raised, pool.ask("SELECT FROM flexi_journal_state WHERE format > 1", {}, lane));
  return raised.size() > 0;
}

}  // namespace flexi::stores::journal
