// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/postgres_generation.hpp"

namespace flexi::stores::journal {

namespace {

/// A restore adds a table's primary key after its rows.
constexpr const char* kIsIncomplete =
    "NOT EXISTS (SELECT FROM flexi_journal_state) OR EXISTS (SELECT FROM"
    " unnest('{state,flows,sources,cursors,pauses,batches,spans,keys,held,deliveries,seen,nodes,leases}'::text[]) AS "
    "suffix"
    " WHERE NOT EXISTS (SELECT FROM pg_index WHERE indisprimary AND indrelid = to_regclass('flexi_journal_' || "
    "suffix)))";

}  // namespace

std::string begin_generation_statement(Unmarked unmarked) {
  const auto return_unless_due = " IF " + kGeneration + " <> 0 OR " + kIsIncomplete + " THEN RETURN; END IF;";
  const std::string needs_gap =
      unmarked == Unmarked::is_restored ? "true" : "EXISTS (SELECT FROM flexi_journal_leases WHERE endpoint = 0)";
  const auto make_gap =
      " lowest := " + kDatabaseNow +
      "; UPDATE flexi_journal_leases SET server = 0 WHERE endpoint <> 0;"
      " UPDATE flexi_journal_flows SET end_offset = greatest(end_offset, lowest), version = version + 1;";
  const auto write_marker =
      " INSERT INTO flexi_journal_leases AS t VALUES (0, 0, '', lowest, " + kServerStart +
      ", txid_current() % 4294967296) ON CONFLICT (endpoint, slot)"
      " DO UPDATE SET token = greatest(t.token, lowest), server = EXCLUDED.server, retries = EXCLUDED.retries;";
  return "DO $$ DECLARE lowest bigint := 0; BEGIN" + return_unless_due + " PERFORM pg_advisory_xact_lock(" +
         kLockClass + "::int, 0);" + return_unless_due + " IF " + needs_gap + " THEN" + make_gap + " END IF;" +
         write_marker + " END $$";
}

}  // namespace flexi::stores::journal
