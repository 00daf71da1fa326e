// SPDX-License-Identifier: Apache-2.0
// Reads what the release before the journal stored for flows: "embedded queue 6", where each destination had messages
// of its own under the action "orders@address", and "sources 1", a table of positions and of the ids that were being
// delivered.
#include <algorithm>
#include <limits>
#include <sstream>

#include "core/action.hpp"
#include "core/hops.hpp"
#include "core/progress.hpp"
#include "stores/journal/key_index.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::stores::journal {

using core::Result;

namespace {

constexpr std::size_t kImportStepBytes = 1 << 20;
/// A cursor keeps the failed attempts of a bounded number of records. Later ones start again at none.
constexpr std::size_t kMaxRecordsWithFailures = 4096, kMaxBytesWithFailures = 32 << 20;

/// Imports what the queue has under one label.
class QueueImport {
 public:
  QueueImport(Connection& connection, std::string label) : c_(connection), label_(std::move(label)) {}

  Result<void> run(bool with_finished_ids) {
    FLEXI_TRY(find_rows());
    if (with_finished_ids) {
      FLEXI_TRY(import_finished_ids());
    }
    if (cursor_ == 0) return flush();
    constexpr auto kDead =
        "SELECT m.id, payload, accepted_at, traceparent, caller, id_from_caller, m.hops, digest, 0, dead_at, "
        "m.attempts, reason FROM queue_dead m LEFT JOIN queue_ids USING(seq) WHERE m.action = ? ORDER BY seq";
    constexpr auto kWaiting =
        "SELECT m.id, payload, accepted_at, traceparent, caller, id_from_caller, m.hops, digest, expires_at, "
        "iif(m.attempts + deliveries = 0 AND due_at > ?2 AND due_at < ?3, due_at, 0), m.attempts, reason, untaken "
        "FROM queue_messages m LEFT JOIN queue_ids USING(seq) WHERE m.action = ?1 ORDER BY seq";
    FLEXI_TRY(import_messages(query(c_, kDead, label_), core::HeldRow::State::dead));
    FLEXI_TRY(import_messages(query(c_, kWaiting, label_, now_, std::numeric_limits<std::int64_t>::max()),
                              core::HeldRow::State::delayed));
    for (const auto* sql :
         {"DELETE FROM queue_ids WHERE seq IN (SELECT seq FROM queue_messages WHERE action = ?1 "
          "UNION ALL SELECT seq FROM queue_dead WHERE action = ?1)",
          "DELETE FROM queue_messages WHERE action = ?", "DELETE FROM queue_dead WHERE action = ?",
          "UPDATE queue_ledger SET accepted = accepted - in_flight - dead_lettered, in_flight = 0, "
          "dead_lettered = 0, bytes = 0 WHERE action = ?"}) {
      FLEXI_TRY(query(c_, sql, label_).run());
    }
    return core::ok();
  }

 private:
  /// A label without a destination is that of a `url` action. Its messages stay in the queue, so it gets no cursor.
  Result<void> find_rows() {
    FLEXI_TRY(const auto stored, load_snapshot(c_));
    const auto at = label_.find('@');
    const auto action = label_.substr(0, at);
    core::RowId last_id = stored.sources.empty() ? 0 : stored.sources.back().id;
    for (const auto& row : stored.flows) {
      last_id = std::max(last_id, row.id);
      flow_ = row.action == action ? row : flow_;
    }
    for (const auto& row : stored.cursors) last_id = std::max(last_id, row.id);
    if (flow_.id == 0) flow_ = {++last_id, action, action};
    if (at == label_.npos) return core::ok();

    for (const auto& row : stored.cursors)
      if (row.flow == flow_.id && row.identity.label == label_) cursor_ = row.id;
    if (cursor_ == 0) progress_.emplace();
    if (cursor_ == 0)
      transaction_.cursors
          .push_back({cursor_ = ++last_id, flow_.id, {.display = label_.substr(at + 1), .label = label_}, true});
    return core::ok();
  }

  /// They get the current time, because a source may send them again however long the process was down.
  Result<void> import_finished_ids() {
    constexpr auto kSql = "INSERT INTO journal_keys SELECT ?2, ?3 + row_number() OVER (ORDER BY seq) - 1, id, digest, "
                          "x'', ?4, 0 FROM queue_ids WHERE action = ?1 AND (?5 OR length(id) = 32)";
    FLEXI_TRY(query(c_, kSql, label_, flow_.id, flow_.end, now_, cursor_ != 0).run());
    flow_.end += c_.changes();
    return core::ok();
  }

  /// @param state of the rows that have a time in column 9; the others are pending
  Result<void> import_messages(Statement row, core::HeldRow::State state) {
    for (std::size_t bytes = 0;;) {
      FLEXI_TRY(const bool found, row.step());
      if (!found) return flush();
      const auto hops = core::lengthen_hops(row.text_view(6), time_at(row, 2));
      const core::Entry entry{
          .record = {.value = row.text_view(1)},
          .text_id = row.text_view(0),
          .id_from_caller = row.integer(5) != 0,
          .is_payload = true,
          .accepted_at = time_at(row, 2),
          .expires_at = time_at(row, 8),
          .traceparent = row.text_view(3),
          .caller = row.text_view(4),
          .hops = hops};
      const auto encoded = entry.encode();
      core::KeyRow key{.flow = flow_.id,
                       .offset = flow_.end + batch_.size(),
                       .id = entry.id(),
                       .digest = static_cast<std::uint64_t>(row.integer(7)),
                       .targets = {},
                       .at = now_,
                       .expires_at = entry.expires_at};
      auto& counts = transaction_.change(cursor_).added;
      counts.accepted += 1;
      if (row.integer(9) == 0) {
        batch_.add_encoded(encoded);
        if (progress_ && progress_->pending.size() < kMaxRecordsWithFailures &&
            (pending_bytes_ += encoded.size()) < kMaxBytesWithFailures) {
          progress_->pending.push_back({key.offset,
                                        {.attempts = row.integer(10),
                                         .counted = row.integer(10) - row.integer(12),
                                         .reason = row.text(11)}});
          progress_->next = key.offset + 1;
        }
        transaction_.keys.emplace_back(std::move(key)).targets = {cursor_};
      } else {
        (state == core::HeldRow::State::dead ? counts.dead : counts.delayed) += 1;
        counts.held_bytes += std::ssize(encoded);
        transaction_.held.push_back({.flow = flow_.id,
                                     .cursor = cursor_,
                                     .id = entry.id(),
                                     .state = state,
                                     .at = time_at(row, 9),
                                     .attempts = row.integer(10),
                                     .reason = row.text(11),
                                     .entry = encoded});
        held_keys_.push_back(std::move(key));
      }
      if ((bytes += encoded.size()) < kImportStepBytes) continue;
      FLEXI_TRY(flush());
      bytes = 0;
    }
  }

  Result<void> flush() {
    if (!batch_.empty()) {
      const auto batch = std::make_shared<const core::Batch>(std::exchange(batch_, {}));
      const auto bytes = std::ssize(batch->bytes());
      transaction_.batches.push_back({.flow = flow_.id,
                                      .first = flow_.end,
                                      .end = flow_.end + batch->size(),
                                      .targets = {cursor_},
                                      .appended_at = (*batch)[0].accepted_at,
                                      .hops = "",
                                      .bytes = bytes,
                                      .batch = batch});
      auto& change = transaction_.change(cursor_);
      change.added.pending = std::ssize(*batch);
      change.added.pending_bytes = bytes;
      change.end = flow_.end += batch->size();
      if (progress_) change.progress = progress_->encode();
      flow_.bytes += bytes;
    }
    for (auto& key : std::exchange(held_keys_, {})) transaction_.keys.emplace_back(std::move(key)).offset = flow_.end++;
    transaction_.flows.push_back(flow_);
    const auto transaction = std::exchange(transaction_, {});
    return write(c_, transaction, compress_batches(transaction));
  }

  Connection& c_;
  const std::string label_;
  const core::Timestamp now_ = std::chrono::system_clock::now();
  core::FlowRow flow_;
  core::RowId cursor_ = 0;
  core::Transaction transaction_;
  std::optional<core::Progress> progress_;  ///< of a new cursor
  std::size_t pending_bytes_ = 0;
  core::Batch batch_;
  std::vector<core::KeyRow> held_keys_;
};

Result<void> import_queue(Connection& c) {
  FLEXI_TRY(const bool first_time,
            c.use("UPDATE journal_state SET ids_imported = 1 WHERE NOT ids_imported RETURNING 1").step());
  FLEXI_TRY(const bool has_queue, has_table(c, "queue_ledger"));
  if (!has_queue) return core::ok();
  FLEXI_TRY(const bool had_sources, has_table(c, "source_positions"));
  // Later imports find messages only if RabbitMQ was the queue in between, and left delayed ones.
  constexpr auto kLabels =
      "SELECT action FROM queue_ledger WHERE iif(instr(action, '@'), ?1 OR in_flight + dead_lettered > 0, ?1 AND ?2)";
  FLEXI_TRY(const auto labels,
            collect(query(c, kLabels, first_time, had_sources), [](const Statement& row) { return row.text(0); }));
  for (const auto& label : labels) {
    if (core::find_action(label)) continue;
    FLEXI_TRY(QueueImport(c, label).run(first_time));
  }
  return labels.empty() ? core::ok() : extend_key_index(c);
}

}  // namespace

Result<void> import_queued_deliveries(drivers::sqlite::Database& database) { return database.write_now(import_queue); }

Result<std::optional<core::Journal::FormerSource>> read_former_source(Connection& c, std::string_view action,
                                                                      std::string_view display) {
  FLEXI_TRY(const bool had_sources, has_table(c, "source_positions"));
  if (!had_sources) return std::nullopt;
  const auto key = std::string(action).append(" ").append(display);
  constexpr auto kSql = "SELECT source = ?1, position FROM source_positions WHERE source IN (?1, ?1 || ' in doubt', ?1 "
                        "|| ' directly') ORDER BY source DESC";
  FLEXI_TRY(const auto rows, collect(query(c, kSql, key), [](const Statement& row) {
              return std::pair(row.integer(0) != 0, row.text(1));
            }));
  // A source whose server keeps the position has no row, and neither has one that was killed early.
  FLEXI_TRY(const bool had_messages,
            query(c, "SELECT 1 FROM queue_ledger WHERE instr(action || '@', ?1 || '@') = 1", action).step());
  if (rows.empty() && !had_messages) return std::nullopt;

  core::Journal::FormerSource former;
  for (const auto& [is_position, text] : rows) {
    if (is_position) {
      former.checkpoint = text;
      continue;
    }
    std::istringstream lines(text);  // one per batch: a time, then the ids
    for (std::string line; std::getline(lines, line);) {
      std::istringstream words(line);
      std::int64_t micros = 0;
      words >> micros;
      for (std::string id; words >> id;) former.in_doubt.emplace_back(id, core::from_unix_micros(micros));
    }
  }
  return std::optional(std::move(former));
}

}  // namespace flexi::stores::journal
