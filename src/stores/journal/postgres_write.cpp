// SPDX-License-Identifier: Apache-2.0
// One statement cannot change a row twice, so a transaction's changes of each row are combined first.
#include <algorithm>
#include <bit>
#include <map>
#include <set>

#include "stores/journal/encoding.hpp"
#include "stores/journal/postgres_format.hpp"
#include "stores/journal/postgres_generation.hpp"
#include "stores/journal/postgres_state.hpp"

namespace flexi::stores::journal {

using core::Transaction;

namespace {

/// The last row with each key.
template <class Row>
std::vector<const Row*> latest(const std::vector<Row>& rows, auto key_of) {
  std::map<decltype(key_of(rows.front())), const Row*> by_key;
  for (const auto& row : rows) by_key[key_of(row)] = &row;
  std::vector<const Row*> all;
  for (const auto& [key, row] : by_key) all.push_back(row);
  return all;
}

class CommitBuilder {
 public:
  CommitBuilder(const Transaction& transaction, Parameters& parameters) : transaction_(transaction), p_(parameters) {}

  std::string build(std::string_view epoch) {
    add_guard(epoch);
    add_flows_and_sources();
    add_cursors();
    add_batches();
    add_keys_and_seen();
    add_outcomes();
    add_attempts();
    add_signals();
    return sql_ + " SELECT 0, ARRAY[generation, refusal], ''::bytea, ''::bytea, ''::bytea FROM guard" + results_;
  }

 private:
  using View = std::string_view;
  static constexpr const char* kAllowed = "(SELECT refusal FROM guard) = 0";

  /// @return its name
  std::string add(const std::string& statement) {
    auto name = "p" + std::to_string(++parts_);
    sql_ += ", " + name + " AS (" + statement + ")";
    return name;
  }
  std::string insert(const char* table, const std::string& rows, const std::string& rest = {}) {
    return add(std::string("INSERT INTO flexi_journal_") + table + " SELECT * FROM " + rows + " WHERE " + kAllowed +
               rest);
  }
  std::string ids(const std::vector<core::RowId>& all) { return p_.array(all, std::identity()); }

  /// Leases are locked before any other row, so that a revocation and a fenced commit cannot deadlock.
  void add_guard(std::string_view epoch) {
    const auto& t = transaction_;
    sql_ = "WITH guard AS MATERIALIZED (SELECT generation, CASE WHEN " + kEpochColumn + " <> " + p_.one(epoch) +
           " THEN 1 WHEN generation = 0 THEN 4";
    if (!t.fences.empty())
      sql_ += " WHEN (SELECT count(*) FROM (SELECT FROM flexi_journal_leases JOIN " +
              p_.table(t.fences, [](auto& row) { return std::tuple(row.endpoint, row.slot, row.token); }) +
              " f(endpoint, slot, token) USING (endpoint, slot, token) WHERE server = " + kServerStart +
              " FOR SHARE OF flexi_journal_leases) l) < " + p_.one(t.fences.size()) + " THEN 2";
    if (!t.revoked.empty() || !t.retried.empty())
      sql_ += " WHEN (SELECT count(*) FROM (SELECT FROM flexi_journal_leases WHERE endpoint = ANY(" + ids(t.revoked) +
              " || " + ids(t.retried) + ") FOR UPDATE) l) < 0 THEN 2";
    if (!t.released.empty())
      sql_ += " WHEN (SELECT count(*) FROM flexi_journal_held WHERE serial = ANY(" + ids(t.released) + ")) < " +
              p_.one(t.released.size()) + " THEN 3";
    sql_ += " WHEN current_setting('synchronous_commit') <> 'off' THEN 0 WHEN set_config('synchronous_commit', 'on', "
            "true) = 'on' THEN 0 END AS refusal"
            " FROM flexi_journal_state, (SELECT " +
            kGeneration + " AS generation OFFSET 0) g)";
  }

  void add_flows_and_sources() {
    const auto by_id = [](auto& row) { return row.id; };
    if (const auto rows = latest(transaction_.flows, by_id); !rows.empty()) {
      const auto columns = [](auto* row) {
        return std::tuple(row->id, View(row->action), View(row->first_action), row->end, row->bytes);
      };
      auto given = p_.table(rows, columns);
      // A new flow may have the id of one that a restore has lost.
      if (std::ranges::any_of(rows, [](auto* row) { return row->end == 0; }))
        given = "(SELECT id, action, first_action, greatest(end_offset, " + kFirstOffset + "), bytes FROM " + given +
                " f(id, action, first_action, end_offset, bytes)) f";
      results_ += " UNION ALL SELECT " + kFlowColumns + " FROM " +
                  insert("flows AS t", given,
                         " ON CONFLICT (id) DO UPDATE SET action = EXCLUDED.action, first_action = "
                         "EXCLUDED.first_action, end_offset = EXCLUDED.end_offset,"
                         " bytes = EXCLUDED.bytes, version = t.version + 1 RETURNING t.*");
    }
    if (const auto rows = latest(transaction_.sources, by_id); !rows.empty()) {
      const auto columns = [](auto* row) {
        return std::tuple(row->id, row->flow, encode_identity(row->identity), row->retired, View(row->first_action),
                          View(row->first_display), View(row->id_seed), View(row->reader), View(row->checkpoint),
                          row->digest_ids_left);
      };
      insert("sources", p_.table(rows, columns),
             " ON CONFLICT (id) DO UPDATE SET (flow, identity, retired, first_action, first_display, id_seed, reader, "
             "checkpoint, digest_ids_left) = (EXCLUDED.flow,"
             " EXCLUDED.identity, EXCLUDED.retired, EXCLUDED.first_action, EXCLUDED.first_display, EXCLUDED.id_seed, "
             "EXCLUDED.reader, EXCLUDED.checkpoint,"
             " EXCLUDED.digest_ids_left)");
    }
  }

  struct CursorUpdate {
    const core::CursorRow* row = nullptr;
    const Transaction::CursorChange* change = nullptr;
    const std::string* paused = nullptr;
  };

  std::string cursor_updates(const std::map<core::RowId, CursorUpdate>& updates) {
    const auto columns = [](auto& entry) {
      const auto& [row, change, paused] = entry.second;
      const auto c = change ? change->added : core::CursorCounts();
      const bool has_progress = change && change->progress;
      return std::tuple(entry.first, row ? row->flow : 0, row ? encode_identity(row->identity) : "", row && row->parked,
                        has_progress ? View(*change->progress)
                        : row        ? View(row->progress)
                                     : View(),
                        paused ? View(*paused) : View(), change ? change->end : 0, c.accepted, c.delivered, c.filtered,
                        c.expired, c.discarded, c.dead, c.delayed, c.pending, c.duplicates, c.redelivered,
                        c.pending_bytes, c.held_bytes, has_progress, paused != nullptr);
    };
    return add("SELECT * FROM " + p_.table(updates, columns) +
               " u(id, flow, identity, parked, progress, paused, end_offset, " + kCounts +
               ", has_progress, has_pause) WHERE " + kAllowed);
  }
  static constexpr const char* kCounts =
      "accepted, delivered, filtered, expired, discarded, dead, delayed, pending, "
      "duplicates, redelivered, pending_bytes, held_bytes";

  void add_cursors() {
    std::map<core::RowId, CursorUpdate> updates;
    for (const auto& row : transaction_.cursors) updates[row.id].row = &row;
    for (const auto& change : transaction_.changes) updates[change.cursor].change = &change;
    for (const auto& pause : transaction_.pauses) updates[pause.endpoint].paused = &pause.reason;
    if (updates.empty()) return;
    const auto given = cursor_updates(updates);
    std::string update =
        "UPDATE flexi_journal_cursors t SET version = t.version + 1, end_offset = greatest(t.end_offset, "
        "u.end_offset), progress = CASE u.has_progress WHEN 1 THEN u.progress ELSE t.progress END, (" +
        std::string(kCounts) +
        ") = (t.accepted + u.accepted, "
        "t.delivered + u.delivered, t.filtered + u.filtered, t.expired + u.expired, t.discarded + u.discarded, t.dead "
        "+ u.dead, t.delayed + u.delayed, t.pending + u.pending, t.duplicates + u.duplicates, t.redelivered + "
        "u.redelivered, t.pending_bytes + u.pending_bytes, t.held_bytes + u.held_bytes)";
    if (!transaction_.pauses.empty()) update += ", paused = CASE u.has_pause WHEN 1 THEN u.paused ELSE t.paused END";
    if (!transaction_.cursors.empty())
      update += ", identity = CASE u.flow WHEN 0 THEN t.identity ELSE u.identity END, parked = CASE u.flow WHEN 0 THEN "
                "t.parked ELSE u.parked END";
    results_ += " UNION ALL SELECT " + kCursorColumns + " FROM " +
                add(update + " FROM " + given + " u WHERE t.id = u.id RETURNING t.*");
    if (transaction_.cursors.empty()) return;
    results_ +=
        " UNION ALL SELECT " + kCursorColumns + " FROM " +
        add("INSERT INTO flexi_journal_cursors SELECT id, flow, identity, parked, progress, paused, end_offset, " +
            std::string(kCounts) + " FROM " + given +
            " WHERE flow <> 0 AND id NOT IN (SELECT id FROM flexi_journal_cursors) RETURNING *");
  }

  void add_batches() {
    const auto& t = transaction_;
    const auto is_replaced = [&t](const Transaction::Range& range) {
      return std::ranges::any_of(t.batches, [&range](auto& row) {
        return row.flow == range.flow && row.end == range.end;
      });
    };
    if (!t.batches.empty()) {
      auto compressed = compress_batches(t);
      for (std::size_t i = 0; i < compressed.size(); ++i)
        if (!t.batches[i].locator.empty()) compressed[i] = kLocatorMark + t.batches[i].locator;
      const bool replaces = std::ranges::any_of(t.trimmed, is_replaced);
      insert("batches",
             p_.table(t.batches,
                      [&](auto& row) {
                        return std::tuple(row.flow, row.first, row.end, encode_targets(row.targets), row.appended_at,
                                          View(row.hops), row.bytes, View(compressed[&row - t.batches.data()]));
                      }),
             replaces ? " ON CONFLICT (flow, end_offset) DO UPDATE SET bytes = EXCLUDED.bytes, data = EXCLUDED.data"
                      : "");
    }
    if (!t.spans.empty())
      insert("spans", p_.table(t.spans, [](auto& row) {
        return std::tuple(row.flow, row.batch, row.low / 4, row.high / 4, std::bit_width(row.high / 4 - row.low / 4));
      }));
    std::vector<Transaction::Range> ranges;
    for (const auto& range : t.trimmed) {
      if (is_replaced(range)) continue;
      if (!ranges.empty() && ranges.back().flow == range.flow && ranges.back().end == range.first)
        ranges.back().end = range.end;
      else ranges.push_back(range);
    }
    for (const auto& [id, first, end] : ranges) {
      const auto flow = " WHERE " + std::string(kAllowed) + " AND flow = " + p_.one(id), low = p_.one(first),
                 high = p_.one(end);
      add("DELETE FROM flexi_journal_batches" + flow + " AND end_offset > " + low + " AND end_offset <= " + high);
      add("DELETE FROM flexi_journal_spans" + flow + " AND batch >= " + low + " AND batch < " + high);
    }
  }

  void add_keys_and_seen() {
    if (const auto rows = latest(transaction_.keys, [](auto& row) { return std::pair(row.flow, row.offset); });
        !rows.empty())
      insert("keys",
             p_.table(rows,
                      [](auto* row) {
                        return std::tuple(row->flow, row->offset, View(row->id), row->digest,
                                          encode_targets(row->targets), row->at, row->expires_at);
                      }),
             " ON CONFLICT (flow, at_offset) DO UPDATE SET (id, digest, targets, at, expires_at) = (EXCLUDED.id, "
             "EXCLUDED.digest, EXCLUDED.targets, EXCLUDED.at,"
             " EXCLUDED.expires_at)");
    std::vector<const core::SeenRow*> added;
    std::map<core::RowId, std::vector<std::int64_t>> deleted;
    for (const auto* row : latest(transaction_.seen, [](auto& row) { return std::pair(row.source, row.serial); }))
      row->ids.empty() ? deleted[row->source].push_back(row->serial) : added.push_back(row);
    if (!added.empty())
      insert("seen",
             p_.table(added, [](auto* row) { return std::tuple(row->source, row->serial, encode_ids(row->ids)); }));
    for (const auto& [source, serials] : deleted)
      add("DELETE FROM flexi_journal_seen WHERE source = " + p_.one(source) + " AND serial = ANY(" + ids(serials) +
          ") AND " + kAllowed);
  }

  void add_outcomes() {
    const auto& t = transaction_;
    if (!t.released.empty())
      add("DELETE FROM flexi_journal_held WHERE serial = ANY(" + ids(t.released) + ") AND " + kAllowed);
    if (!t.held.empty())
      insert("held(flow, cursor, id, state, at, attempts, reason, entry)", p_.table(t.held, [](auto& row) {
        return std::tuple(row.flow, row.cursor, View(row.id), row.state, row.at, row.attempts, View(row.reason),
                          View(row.entry));
      }));
    if (!t.deliveries.empty())
      insert("deliveries", p_.table(t.deliveries, [](auto& row) {
        return std::tuple(row.flow, row.cursor, row.first, row.end, row.at, View(row.outcomes), View(row.replies));
      }));
  }

  void add_attempts() {
    for (const auto& [flow, before] : transaction_.expired_attempts)
      add("DELETE FROM flexi_journal_attempts WHERE flow = " + p_.one(flow) + " AND at < " + p_.one(before) + " AND " +
          kAllowed);
    std::set<std::tuple<View, core::RowId, std::int64_t>> dropped;
    for (const auto& row : transaction_.attempts)
      if (const auto number = row.number - core::AttemptRow::kLastKept; number > core::AttemptRow::kFirstKept)
        dropped.emplace(row.id, row.cursor, number);
    std::vector<const core::AttemptRow*> kept;
    for (const auto& row : transaction_.attempts)
      if (!dropped.contains({row.id, row.cursor, row.number})) kept.push_back(&row);
    if (!kept.empty())
      insert("attempts", p_.table(kept, [](auto* row) {
        return std::tuple(row->flow, row->cursor, View(row->id), row->number, row->at, row->duration.count(),
                          row->status, View(row->reason), View(row->body));
      }));
    if (!dropped.empty())
      add("DELETE FROM flexi_journal_attempts WHERE (id, cursor, number) IN (SELECT * FROM " +
          p_.table(dropped, [](auto& row) { return row; }) + ") AND " + kAllowed);
  }

  /// What other processes poll for.
  void add_signals() {
    const auto& t = transaction_;
    std::vector<const core::PauseRow*> paused;
    std::vector<core::RowId> resumed;
    for (const auto* row : latest(t.pauses, [](auto& row) { return row.endpoint; }))
      row->reason.empty() ? resumed.push_back(row->endpoint) : paused.push_back(row);
    if (!paused.empty())
      insert("pauses", p_.table(paused, [](auto* row) { return std::tuple(row->endpoint, View(row->reason)); }),
             " ON CONFLICT (endpoint) DO UPDATE SET reason = EXCLUDED.reason");
    if (!resumed.empty())
      add("DELETE FROM flexi_journal_pauses WHERE endpoint = ANY(" + ids(resumed) + ") AND " + kAllowed);
    if (!t.revoked.empty() || !t.retried.empty()) {
      const auto revoked = "endpoint = ANY(" + ids(t.revoked) + ")", retried = "endpoint = ANY(" + ids(t.retried) + ")";
      add("UPDATE flexi_journal_leases SET token = token + (" + revoked + ")::int, retries = retries + (" + retried +
          ")::int WHERE (" + revoked + " OR " + retried + ") AND " + kAllowed);
    }
    if (t.revoked.empty() && t.cursors.empty()) return;
    add(std::string("UPDATE flexi_journal_state SET configuration = configuration + 1 WHERE ") + kAllowed);
  }

  const Transaction& transaction_;
  Parameters& p_;
  std::string sql_, results_;
  int parts_ = 0;
};

}  // namespace

std::string commit_statement(const Transaction& transaction, std::string_view epoch, Parameters& parameters) {
  return CommitBuilder(transaction, parameters).build(epoch);
}

}  // namespace flexi::stores::journal
