// SPDX-License-Identifier: Apache-2.0
// Dead letters, receipts, the ledger and retention: what operators see of QueueTable.
#include "core/hops.hpp"
#include "core/timestamp.hpp"
#include "drivers/sqlite/queries.hpp"
#include "drivers/wire/json_codec.hpp"
#include "queues/driver_names.hpp"
#include "queues/embedded/digest.hpp"
#include "queues/embedded/queue_table.hpp"

namespace flexi::queues::embedded {

using core::Result;
using drivers::sqlite::Connection;
using drivers::sqlite::Statement;

namespace {

/// Of what an operator gave a letter for its payload.
Result<std::int64_t> digest_of_given(std::string_view action, const std::string& json) {
  FLEXI_TRY(auto payload, payload_from_json(action, json));
  if (payload.get_if<core::Json>()) payload.edit<core::Json>().compared_by_value = true;  // it came inside a request's body
  return digest_of(payload, json);
}

}  // namespace

Result<Freed> QueueTable::replay(Connection& c, const core::DeadLetterKey& key, const std::string* payload, std::int64_t now) {
  FLEXI_TRY(const auto dead, find_dead_letter(c, kDeadLetters, key));
  const auto bytes = std::ssize(dead.letter.payload);
  std::int64_t digest = 0;
  if (payload) {
    FLEXI_TRY(digest, digest_of_given(dead.letter.action, *payload));
  }
  const auto grown = payload ? static_cast<std::int64_t>(payload->size()) - bytes : 0;
  auto& account = line(dead.letter.action);
  account.dead_lettered -= 1, account.in_flight += 1, account.bytes += grown;
  {
    // What was accepted does not expire, and a replay is an operator's word: no deadline.
    auto rows = c.use("INSERT INTO queue_messages SELECT seq, id, action, payload, accepted_at, 0, ?2, 0, 0, traceparent, caller, id_from_caller, hops, 0, '' "
                      "FROM queue_dead WHERE seq = ?1");
    rows.bind(1, dead.seq).bind(2, now);
    FLEXI_TRY(rows.run());
  }
  auto rows = c.use("DELETE FROM queue_dead WHERE seq = ?1");
  rows.bind(1, dead.seq);
  FLEXI_TRY(rows.run());
  if (!payload) return Freed{dead.letter.action, 0, -grown};
  {
    auto changed = c.use("UPDATE queue_messages SET payload = ?2 WHERE seq = ?1");
    changed.bind(1, dead.seq).bind(2, std::string_view(*payload));
    FLEXI_TRY(changed.run());
  }
  // The id stands for this payload now: who sends the old one again must not hear that it was stored.
  auto id = c.use("UPDATE queue_ids SET digest = ?2 WHERE seq = ?1");
  id.bind(1, dead.seq).bind(2, digest);
  FLEXI_TRY(id.run());
  return Freed{dead.letter.action, 0, -grown};
}

Result<Freed> QueueTable::discard(Connection& c, const core::DeadLetterKey& key, std::int64_t now) {
  FLEXI_TRY(const auto dead, find_dead_letter(c, kDeadLetters, key));
  const auto bytes = std::ssize(dead.letter.payload);
  auto& account = line(dead.letter.action);
  account.dead_lettered -= 1, account.discarded += 1, account.bytes -= bytes;
  {
    auto ended = c.use("INSERT OR REPLACE INTO queue_ended SELECT id, action, ?2, 'discarded by an operator; it had failed: ' || reason, accepted_at, attempts, ?3, 1 "
                       "FROM queue_dead WHERE seq = ?1");
    ended.bind(1, dead.seq).bind(2, core::to_string(core::Receipt::State::discarded)).bind(3, now);
    FLEXI_TRY(ended.run());
  }
  {
    // The same id again is a new message: "it is here already" would be untrue.
    auto ids = c.use("DELETE FROM queue_ids WHERE seq = ?1");
    ids.bind(1, dead.seq);
    FLEXI_TRY(ids.run());
  }
  auto rows = c.use("DELETE FROM queue_dead WHERE seq = ?1");
  rows.bind(1, dead.seq);
  FLEXI_TRY(rows.run());
  return Freed{dead.letter.action, 1, bytes};
}

Result<QueueTable::Swept> QueueTable::sweep_some(Connection& c, const core::DeadLetterSweep& what, std::int64_t now) {
  constexpr std::int64_t kStep = 200;
  FLEXI_TRY(const auto keys, next_dead_letters(c, kDeadLetters, what, kStep));
  Swept swept{.more = std::ssize(keys) == kStep};
  for (auto& key : keys) {
    auto done = what.fate == core::DeadLetterSweep::Fate::discard ? discard(c, key, now) : replay(c, key, nullptr, now);
    if (!done && done.error().kind == core::ErrorKind::not_found) continue;  // it went with another of its id
    if (!done) return done.error();
    swept.letters.push_back(std::move(done).value());
  }
  return swept;
}

Result<void> QueueTable::bury_all(Connection& c, std::string_view reason, std::int64_t now) {
  {
    auto rows = c.use("SELECT action, count(*) FROM queue_messages GROUP BY action");
    for (;;) {
      FLEXI_TRY(auto found, rows.step());
      if (!found) break;
      auto& account = line(rows.text_view(0));
      account.in_flight -= rows.integer(1), account.dead_lettered += rows.integer(1);
    }
  }
  auto letters = c.use("INSERT INTO queue_dead SELECT seq, id, action, payload, accepted_at, attempts, traceparent, caller, id_from_caller, ?1, ?2, hops, '' "
                       "FROM queue_messages");
  letters.bind(1, reason).bind(2, now);
  FLEXI_TRY(letters.run());
  return c.use("DELETE FROM queue_messages").run();
}

bool QueueTable::purge_some(Connection& c, std::int64_t now) {
  constexpr std::int64_t kStep = 500;
  bool more_ended;
  {
    auto ended = c.use("DELETE FROM queue_ended WHERE (id, action, accepted_at) IN (SELECT id, action, accepted_at FROM queue_ended WHERE at < ?1 LIMIT ?2)");
    ended.bind(1, now - options_.keep_ids.count() * 1000).bind(2, kStep);
    more_ended = ended.run() && c.changes() == kStep;
  }
  const auto too_old = now - options_.keep_ids.count() * 1000, too_far = next_seq_ - options_.max_kept_ids;
  std::int64_t seen = 0, last = purge_cursor_;
  bool last_was_old = false;
  {
    auto rows = c.use("SELECT seq, kept_since FROM queue_ids WHERE seq > ?1 ORDER BY seq LIMIT ?2");
    rows.bind(1, purge_cursor_).bind(2, kStep);
    while (auto found = rows.step()) {
      if (!found.value()) break;
      ++seen;
      last = rows.integer(0);
      last_was_old = rows.integer(1) <= too_old || last < too_far;
    }
  }
  auto old = c.use("DELETE FROM queue_ids WHERE seq > ?1 AND seq <= ?2 AND (kept_since <= ?3 OR seq < ?4) "
                   "AND NOT EXISTS(SELECT 1 FROM queue_messages m WHERE m.seq = queue_ids.seq) "
                   "AND NOT EXISTS(SELECT 1 FROM queue_dead d WHERE d.seq = queue_ids.seq)");
  old.bind(1, purge_cursor_).bind(2, last).bind(3, too_old).bind(4, too_far);
  // Ids are nearly in order of age: where one is young, those behind it are, and the next pass begins at the front.
  const bool more = old.run() && seen == kStep && last_was_old;
  purge_cursor_ = more ? last : 0;
  return more || more_ended;
}

namespace {

Result<std::optional<core::Receipt>> find_ended(Connection& c, std::string_view id) {
  auto row = c.use("SELECT id, action, state, reason, accepted_at, attempts, at FROM queue_ended WHERE id = ?1 ORDER BY at DESC LIMIT 1");
  row.bind(1, id);
  FLEXI_TRY(auto found, row.step());
  if (!found) return std::optional<core::Receipt>();
  core::Receipt receipt;
  FLEXI_TRY(receipt.id, core::MessageId::parse(row.text_view(0)));
  receipt.action = row.text(1);
  receipt.state = row.text_view(2) == core::to_string(core::Receipt::State::expired) ? core::Receipt::State::expired : core::Receipt::State::discarded;
  receipt.where = "queue";
  receipt.way = core::to_string(core::Via::amqp);
  receipt.reason = row.text(3);
  receipt.accepted_at = core::from_unix_micros(row.integer(4));
  receipt.attempts = static_cast<unsigned>(row.integer(5));
  receipt.at = core::from_unix_micros(row.integer(6));
  return std::optional(std::move(receipt));
}

}  // namespace

Result<std::vector<core::Doubt>> QueueTable::doubts(Connection& c, unsigned limit) {
  std::vector<core::Doubt> all;
  auto rows = c.use("SELECT id, action, at, accepted_at FROM queue_ended WHERE doubt != 0 ORDER BY at LIMIT ?1");
  rows.bind(1, std::int64_t{limit});
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return all;
    core::Doubt doubt;
    FLEXI_TRY(doubt.id, core::MessageId::parse(rows.text_view(0)));
    doubt.action = rows.text(1);
    doubt.way = core::to_string(core::Via::amqp);
    doubt.at = core::from_unix_micros(rows.integer(2));
    doubt.accepted_at = core::from_unix_micros(rows.integer(3));
    all.push_back(std::move(doubt));
  }
}

Result<void> QueueTable::resolve(Connection& c, const core::Doubt& doubt, bool stored) {
  // Only the end that was in doubt: the same message may have ended anew meanwhile.
  constexpr std::string_view kThis = " WHERE id = ?1 AND action = ?2 AND accepted_at = ?3 AND at = ?4 AND doubt != 0 RETURNING state = 'expired'";
  auto sure = c.use(stored ? "DELETE FROM queue_ended" + std::string(kThis) : "UPDATE queue_ended SET doubt = 0" + std::string(kThis));
  sure.bind(1, doubt.id.str()).bind(2, std::string_view(doubt.action)).bind(3, core::to_unix_micros(doubt.accepted_at)).bind(4, core::to_unix_micros(doubt.at));
  FLEXI_TRY(auto found, sure.step());
  if (!found || !stored) return core::ok();
  auto& account = line(doubt.action);
  (sure.integer(0) ? account.expired : account.discarded) -= 1;
  account.stored += 1;
  return core::ok();
}

namespace {

Result<core::Receipt> read_receipt(const Statement& row) {
  using State = core::Receipt::State;
  core::Receipt receipt;
  FLEXI_TRY(receipt.id, core::MessageId::parse(row.text_view(0)));
  receipt.action = row.text(1);
  receipt.where = "queue";
  receipt.way = core::to_string(core::Via::amqp);
  receipt.hops = row.text(15);
  if (!row.is_null(3)) {
    receipt.state = State::queued;
    receipt.accepted_at = core::from_unix_micros(row.integer(3));
    receipt.attempts = static_cast<unsigned>(row.integer(4));
    receipt.reason = row.text(13);
    if (row.integer(6)) {
      receipt.where = "listener";
    } else if (row.integer(5) > 0) {
      receipt.at = core::from_unix_micros(row.integer(5));
    }
  } else if (!row.is_null(7)) {
    receipt.state = State::dead_lettered;
    receipt.accepted_at = core::from_unix_micros(row.integer(7));
    receipt.attempts = static_cast<unsigned>(row.integer(8));
    receipt.at = core::from_unix_micros(row.integer(9));
    receipt.reason = row.text(10);
  } else {
    receipt.state = row.integer(16) ? State::filtered : State::stored;
    receipt.at = core::from_unix_micros(row.integer(2));  // or when it was accepted, where it did not take long
    receipt.attempts = static_cast<unsigned>(row.integer(14));
  }
  receipt.trace_id = core::to_string(core::TraceContext::from_traceparent(row.text_view(11)).trace_id);
  if (receipt.accepted_at != core::Timestamp{}) receipt.hops = core::lengthen_hops(row.text_view(12), receipt.accepted_at);
  return receipt;
}

}  // namespace

Result<std::vector<core::Receipt>> QueueTable::find(Connection& c, std::string_view id) {
  // The same id may stand for a message of each action.
  auto rows = c.use("SELECT i.id, i.action, i.kept_since, m.accepted_at, m.attempts, m.due_at, m.due_at = ?2 OR (m.due_at = 0 AND m.seq <= k.fetched_to), "
                    "d.accepted_at, d.attempts, d.dead_at, d.reason, coalesce(m.traceparent, d.traceparent), coalesce(m.hops, d.hops), m.reason, i.attempts, i.hops, i.filtered "
                    "FROM queue_ids i LEFT JOIN queue_ledger k ON k.action = i.action LEFT JOIN queue_messages m ON m.seq = i.seq LEFT JOIN queue_dead d ON d.seq = i.seq "
                    "WHERE i.id = ?1 ORDER BY i.seq DESC");
  rows.bind(1, id).bind(2, kBeingHandled);
  std::vector<core::Receipt> all;
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) break;
    FLEXI_TRY(auto receipt, read_receipt(rows));
    all.push_back(std::move(receipt));
  }
  if (!all.empty()) return all;
  FLEXI_TRY(auto ended, find_ended(c, id));
  if (ended) all.push_back(std::move(*ended));
  return all;
}

Result<Ledger> QueueTable::count(Connection& c) {
  FLEXI_TRY(auto counted, ledger(c));
  for (auto& line : counted.lines) line.in_flight = line.dead_lettered = 0;
  const auto add = [&counted](const Statement& row, std::int64_t LedgerLine::*column) {
    for (auto& line : counted.lines)
      if (line.action == row.text_view(0)) return void(line.*column = row.integer(1));
    counted.lines.push_back({.action = row.text(0)});
    counted.lines.back().*column = row.integer(1);
  };
  for (auto [sql, column] : {std::pair("SELECT action, count(*) FROM queue_messages GROUP BY action", &LedgerLine::in_flight),
                             std::pair("SELECT action, count(*) FROM queue_dead GROUP BY action", &LedgerLine::dead_lettered)}) {
    auto rows = c.use(sql);
    for (;;) {
      FLEXI_TRY(auto found, rows.step());
      if (!found) break;
      add(rows, column);
    }
  }
  return counted;
}

Result<std::string> QueueTable::book(Connection& c) {
  auto row = c.use("SELECT id FROM queue_book");
  FLEXI_TRY(auto found, row.step());
  if (!found) return core::internal("internal error", "queue_book is empty");
  return row.text(0);
}

Result<Ledger> QueueTable::ledger(Connection& c) {
  Ledger ledger;
  auto rows = c.use("SELECT action, accepted, stored, dead_lettered, discarded, expired, in_flight, duplicates, redelivered, bytes, filtered "
                    "FROM queue_ledger ORDER BY action");
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) break;
    LedgerLine l;
    l.action = rows.text(0), l.accepted = rows.integer(1), l.stored = rows.integer(2), l.dead_lettered = rows.integer(3);
    l.discarded = rows.integer(4), l.expired = rows.integer(5), l.in_flight = rows.integer(6), l.duplicates = rows.integer(7);
    l.redelivered = rows.integer(8), l.bytes = rows.integer(9), l.filtered = rows.integer(10);
    ledger.lines.push_back(std::move(l));
  }
  return ledger;
}

Result<std::vector<Overdue>> QueueTable::overdue(Connection& c, std::int64_t before) {
  std::vector<Overdue> all;
  FLEXI_TRY(const auto first, oldest(c));
  if (first == 0 || first >= before) return all;  // they are in order of age: the others are younger
  FLEXI_TRY(const auto counted, ledger(c));
  for (auto& line : counted.lines) {
    if (line.in_flight == 0) continue;
    auto row = c.use("SELECT accepted_at FROM queue_messages WHERE action = ?1 AND NOT (due_at > 0 AND attempts + deliveries = 0) ORDER BY seq LIMIT 1");
    row.bind(1, std::string_view(line.action));
    FLEXI_TRY(auto found, row.step());
    if (found && row.integer(0) < before) all.push_back({.action = line.action, .messages = line.in_flight, .accepted_at = row.integer(0)});
  }
  return all;
}

Result<std::int64_t> QueueTable::oldest(Connection& c) {
  auto row = c.use("SELECT accepted_at FROM queue_messages WHERE NOT (due_at > 0 AND attempts + deliveries = 0) ORDER BY seq LIMIT 1");
  FLEXI_TRY(auto found, row.step());
  return found ? row.integer(0) : 0;
}

}  // namespace flexi::queues::embedded
