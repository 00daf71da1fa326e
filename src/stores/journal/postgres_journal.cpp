// SPDX-License-Identifier: Apache-2.0
// The part of the shared journal that commits, locks and coordinates. For the format and the invariants, see
// postgres_schema.cpp.
#include "stores/journal/postgres_journal.hpp"

#include <algorithm>

#include "core/write_health.hpp"
#include "stores/journal/encoding.hpp"
#include "stores/journal/postgres_format.hpp"
#include "stores/journal/postgres_generation.hpp"
#include "stores/journal/postgres_queries.hpp"
#include "stores/journal/postgres_state.hpp"

namespace flexi::stores::journal {

using core::Result;
using core::RowId;
using Lane = ConnectionPool::Lane;

namespace {

constexpr int kSourceKind = 3, kPauseKind = 4;
const std::string kNoBytes = "''::bytea";

core::Error replaced_journal() {
  return core::unavailable("the journal has been replaced since this process started: restart it");
}

core::Error between_generations() {
  auto error = core::unavailable(
      "the journal is being restored, or its database has just restarted; if a restore has failed, repeat it");
  error.retry_after = std::chrono::seconds(1);
  return error;
}

class PostgresJournal final : public PostgresQueries, public core::WriteHealth {
 public:
  using PostgresQueries::PostgresQueries;

  std::string write_failure() const override { return pool().write_failure(); }

  Result<Snapshot> load() override {
    FLEXI_TRY(
        const auto rows,
        pool().ask(state_query("true", "true") +
                       " UNION ALL SELECT 3, ARRAY[id, flow, retired, digest_ids_left, length(first_action), "
                       "length(first_display), length(id_seed)], identity,"
                       " first_action || first_display || id_seed || reader, checkpoint FROM flexi_journal_sources"
                       " UNION ALL SELECT 4, ARRAY[endpoint], reason, '', '' FROM flexi_journal_pauses ORDER BY 1, 2",
                   {}));
    FLEXI_TRY(auto answer, read_state(rows));
    return std::move(answer.state);
  }

  Result<std::unique_ptr<Lock>> lock(std::span<const RowId> flows) override {
    struct HeldLock final : Lock {
      explicit HeldLock(ConnectionPool& owner) : pool(owner) {}
      ~HeldLock() override { pool.roll_back(); }
      ConnectionPool& pool;
    };
    FLEXI_TRY(pool().begin(flows));
    std::unique_ptr<Lock> held = std::make_unique<HeldLock>(pool());
    Parameters p;
    const auto any = flows.empty() ? " > 0" : " = ANY(" + p.array(flows, std::identity()) + ")";
    FLEXI_TRY(const auto rows, pool().ask(state_query("id" + any, "flow" + any), p));
    FLEXI_TRY(auto answer, read_state(rows));
    held->state = std::move(answer.state);
    return held;
  }

  Result<Snapshot> commit_and_read(const core::Transaction& transaction) override {
    if (pool().epoch().empty()) {
      FLEXI_TRY(pool().ask("SELECT", {}));
    }
    auto changed = apply(transaction);
    if (!changed) {
      pool().roll_back();
      return changed;
    }
    FLEXI_TRY(pool().commit());
    return changed;
  }

  Result<Changes> poll() override {
    std::lock_guard lock(poll_mutex_);
    FLEXI_TRY(auto answer, read_changes());
    if (is_rewound(answer)) {
      FLEXI_TRY(pool().ask("UPDATE flexi_journal_leases SET retries = 0 WHERE endpoint = 0 AND server + retries = " +
                               std::to_string(polled_generation_),
                           {}, Lane::heartbeat));
      return between_generations();
    }
    if (answer.numbers[0] != polled_generation_) polled_versions_.clear();
    polled_generation_ = answer.numbers[0];
    for (const auto& row : answer.state.flows) polled_versions_[row.id] = row.version & kStoredBits;
    for (const auto& row : answer.state.cursors) polled_versions_[row.id] = row.version & kStoredBits;
    // A failover can take the counter back to a value that has been seen.
    const auto configuration = static_cast<std::int64_t>(generation_of(polled_generation_)) + answer.numbers[1];
    return Changes{std::move(answer.state), configuration,
                   answer.membership + " " + std::to_string(polled_generation_)};
  }

  Result<core::Members> heartbeat(const core::NodeRow& self, std::chrono::milliseconds lease,
                                  std::optional<std::chrono::milliseconds> forget_after) override {
    Parameters p;
    const auto id = p.one(self.id);
    const auto forgotten =
        forget_after
            ? "id <> " + id + " AND expires_at < (SELECT now FROM clock) - " + p.one(forget_after->count() * 1000)
            : "false";
    const std::string node = "SELECT 1, ARRAY[(now - seen_at) / 1000, (expires_at <= now)::int], id, name, configured, "
                             "offered, report FROM clock, ";
    const auto sql =
        "WITH clock AS MATERIALIZED (SELECT " + kDatabaseNow +
        " AS now), own AS (INSERT INTO flexi_journal_nodes AS t SELECT " + id + ", " + p.one(self.name) + ", " +
        p.one(encode_targets(self.configured)) + ", " + p.one(encode_targets(self.offered)) + ", " +
        p.one(self.report) + ", now, now + " + p.one(lease.count() * 1000) + ", " + kFirstNodeVersion +
        " FROM clock ON CONFLICT (id) DO UPDATE SET version = t.version + ((t.configured, t.offered) <> "
        "(EXCLUDED.configured, EXCLUDED.offered))::int,"
        " (configured, offered, report, seen_at, expires_at) = (EXCLUDED.configured, EXCLUDED.offered, "
        "EXCLUDED.report, EXCLUDED.seen_at, EXCLUDED.expires_at)"
        " RETURNING t.*), gone AS (DELETE FROM flexi_journal_nodes WHERE " +
        forgotten + " RETURNING id) " + node + "own UNION ALL " + node + "flexi_journal_nodes WHERE id <> " + id +
        " AND id NOT IN (SELECT id FROM gone) UNION ALL SELECT 2, ARRAY[endpoint, slot, token, retries, (server <> " +
        kServerStart + ")::int], node, '', '', '', '' FROM flexi_journal_leases WHERE endpoint <> 0";
    FLEXI_TRY(const auto rows, pool().ask(sql, p, Lane::heartbeat));
    pool().recheck_writes();
    core::Members members;
    for (int i = 0; i < rows.size(); ++i) {
      Fields f(rows, i);
      const bool is_node = f.number() == 1;
      const auto n = f.numbers();
      if (is_node)
        members.nodes.push_back({.id = f.bytes(),
                                 .name = f.bytes(),
                                 .configured = decode_targets(f.view()),
                                 .offered = decode_targets(f.view()),
                                 .report = f.bytes(),
                                 .silent_for = std::chrono::milliseconds(n[0]),
                                 .expired = n[1] != 0});
      else
        members.leases.push_back({.endpoint = n[0],
                                  .slot = n[1],
                                  .node = f.bytes(),
                                  .token = static_cast<std::uint64_t>(n[2]),
                                  .retries = n[3],
                                  .is_void = n[4] != 0});
    }
    std::ranges::sort(members.nodes, {}, &core::NodeRow::id);
    std::ranges::sort(members.leases, {}, [](auto& row) { return std::pair(row.endpoint, row.slot); });
    return members;
  }

  /// A token is at least the time, so that it exceeds those that a failover has lost.
  Result<std::vector<core::LeaseRow>> change_leases(const std::string& self,
                                                    std::span<const core::LeaseRow> leases) override {
    Parameters p;
    const auto given = p.table(leases, [](auto& row) {
      return std::tuple(row.endpoint, row.slot, std::string_view(row.node), row.token);
    });
    const auto sql =
        "WITH given AS (SELECT * FROM " + given +
        " g(endpoint, slot, node, token)) INSERT INTO flexi_journal_leases AS t SELECT endpoint, slot, node, " +
        kDatabaseNow + ", " + kServerStart +
        ", 0 FROM given ORDER BY endpoint, slot ON CONFLICT (endpoint, slot) DO UPDATE SET node = EXCLUDED.node, "
        "server = EXCLUDED.server,"
        " token = greatest(t.token + 1, EXCLUDED.token) WHERE (t.endpoint, t.slot, t.token) IN (SELECT endpoint, slot, "
        "token FROM given) AND (t.node = " +
        p.one(self) + " OR NOT EXISTS (SELECT FROM flexi_journal_nodes n WHERE n.id = t.node AND expires_at > " +
        kDatabaseNow + ")) RETURNING endpoint, slot, node, token, retries";
    FLEXI_TRY(const auto rows, pool().ask(sql, p));
    return read_rows(rows, [](Fields& f) {
      return core::LeaseRow{f.number(), f.number(), f.bytes(), f.offset(), f.number()};
    });
  }

 private:
  static constexpr auto kStoredBits = (std::uint64_t{1} << kGenerationShift) - 1;

  struct Answer {
    Snapshot state;
    std::vector<std::int64_t> numbers;  ///< of kind 0
    std::string membership;
  };

  static std::string state_query(const std::string& flows, const std::string& cursors,
                                 const std::string& membership = kNoBytes) {
    return "SELECT 0, ARRAY[" + kGeneration + ", configuration], " + kEpochColumn + ", " + membership + ", " +
           kNoBytes + " FROM flexi_journal_state UNION ALL SELECT " + kFlowColumns +
           " FROM flexi_journal_flows WHERE " + flows + " UNION ALL SELECT " + kCursorColumns +
           " FROM flexi_journal_cursors WHERE " + cursors;
  }

  /// Begins the next generation if one is due.
  Result<Answer> read_changes() {
    Parameters p;
    const auto is_changed =
        "(" + kGeneration + " <> " + p.one(polled_generation_) + " OR (id, version) NOT IN (SELECT * FROM " +
        p.table(polled_versions_, [](auto& entry) { return std::tuple(entry.first, entry.second); }) + "))";
    const auto membership = "convert_to((SELECT concat(sum(token + retries)) FROM flexi_journal_leases) || (SELECT "
                            "concat_ws(' ', '', count(*), sum(version), count(*) FILTER (WHERE expires_at > " +
                            kDatabaseNow + ")) FROM flexi_journal_nodes), 'UTF8')";
    const auto sql = state_query(is_changed, is_changed, membership);
    FLEXI_TRY(const auto rows, pool().ask(sql, p, Lane::heartbeat));
    if (auto answer = read_state(rows)) return answer;
    FLEXI_TRY(pool().ask(begin_generation_statement(polled_generation_ == 0 ? Unmarked::is_current
                                                                            : Unmarked::is_restored),
                         {}, Lane::heartbeat));
    FLEXI_TRY(const auto repeated, pool().ask(sql, p, Lane::heartbeat));
    return read_state(repeated);
  }

  /// The marker does not show a restore of single tables, or of a virtual machine with its memory.
  bool is_rewound(const Answer& answer) {
    const auto is_older = [this](const auto& row) { return (row.version & kStoredBits) < polled_versions_[row.id]; };
    return answer.numbers[0] == polled_generation_ &&
           (std::ranges::any_of(answer.state.flows, is_older) || std::ranges::any_of(answer.state.cursors, is_older));
  }

  Result<Snapshot> apply(const core::Transaction& transaction) {
    Parameters p;
    const auto sql = commit_statement(transaction, pool().epoch(), p);
    FLEXI_TRY(const auto rows, pool().ask(sql, p));
    FLEXI_TRY(auto answer, read_state(rows));
    switch (static_cast<Refusal>(answer.numbers[1])) {
      case Refusal::other_journal: return replaced_journal();
      case Refusal::fenced: return core::conflict("this process has lost its lease");
      case Refusal::already_released:
        return core::conflict("another process has just replayed or discarded this message");
      case Refusal::no_generation: return between_generations();
      case Refusal::none: break;
    }
    return std::move(answer.state);
  }

  std::uint64_t generation_of(std::int64_t stored) {
    std::lock_guard lock(generations_mutex_);
    const auto index = static_cast<std::uint64_t>(std::ranges::find(generations_, stored) - generations_.begin());
    if (index == generations_.size()) generations_.push_back(stored);
    return index << kGenerationShift;
  }

  static core::SourceRow source_of(const std::vector<std::int64_t>& n, Fields& f) {
    const auto identity = f.view();
    core::ByteReader names(f.view());
    const auto name = [&names](std::uint64_t size) { return std::string(names.bytes(size)); };
    return {.id = n[0],
            .flow = n[1],
            .identity = decode_identity(identity),
            .retired = n[2] != 0,
            .first_action = name(n[4]),
            .first_display = name(n[5]),
            .id_seed = name(n[6]),
            .reader = name(names.remaining()),
            .checkpoint = f.bytes(),
            .digest_ids_left = n[3]};
  }

  static core::CursorRow cursor_of(const std::vector<std::int64_t>& n, Fields& f) {
    core::CursorRow row{.id = n[0],
                        .flow = n[2],
                        .identity = decode_identity(f.view()),
                        .parked = n[3] != 0,
                        .progress = f.bytes(),
                        .end = static_cast<core::Offset>(n[4]),
                        .counts = {},
                        .paused = f.bytes(),
                        .version = static_cast<std::uint64_t>(n[1])};
    for (std::size_t i = 5; const auto field : core::CursorCounts::fields()) row.counts.*field = n[i++];
    return row;
  }

  Result<Answer> read_state(const pg::Rows& rows) {
    Answer answer;
    auto& state = answer.state;
    for (int i = 0; i < rows.size(); ++i) {
      Fields f(rows, i);
      const auto kind = f.number();
      const auto n = f.numbers();
      if (kind == 0) {
        answer.numbers = n;
        state.epoch = f.bytes();
        answer.membership = f.bytes();
      } else if (kind == 1) {
        state.flows.push_back({.id = n[0],
                               .action = f.bytes(),
                               .first_action = f.bytes(),
                               .end = static_cast<core::Offset>(n[2]),
                               .bytes = n[3],
                               .version = static_cast<std::uint64_t>(n[1])});
      } else if (kind == kSourceKind) {
        state.sources.push_back(source_of(n, f));
      } else if (kind == kPauseKind) {
        state.pauses.push_back({n[0], f.bytes()});
      } else {
        state.cursors.push_back(cursor_of(n, f));
      }
    }
    if (!state.epoch.empty() && state.epoch != pool().epoch()) return replaced_journal();
    if (answer.numbers.size() < 2 || answer.numbers[0] == 0) return between_generations();
    const auto generation = generation_of(answer.numbers[0]);
    for (auto& row : state.flows) row.version += generation;
    for (auto& row : state.cursors) row.version += generation;
    return answer;
  }

  std::mutex generations_mutex_;
  std::vector<std::int64_t> generations_;  ///< values of kGeneration, in the order in which they were seen
  std::mutex poll_mutex_;                  ///< the next two members
  std::int64_t polled_generation_ = 0;
  std::map<RowId, std::uint64_t> polled_versions_;
};

}  // namespace

Result<std::unique_ptr<core::SharedJournal>> open_shared(const JournalOptions& options, core::Journal* former) {
  FLEXI_TRY(auto info, pg::Conninfo::parse(options.url));
  return std::unique_ptr<core::SharedJournal>(std::make_unique<PostgresJournal>(std::move(info), options, former));
}

Result<std::string> probe_shared(const JournalOptions& options) {
  FLEXI_TRY(auto info, pg::Conninfo::parse(options.url));
  return ConnectionPool(std::move(info), options).probe();
}

}  // namespace flexi::stores::journal
