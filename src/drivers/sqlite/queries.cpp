// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/queries.hpp"

#include <charconv>
#include <limits>
#include <set>

#include "core/timestamp.hpp"
#include "runtime/page_budget.hpp"

namespace flexi::drivers::sqlite {

using core::Result;

namespace {

std::string select_from(std::string_view table) {
  return "SELECT seq, id, action, payload, reason, attempts, accepted_at, dead_at, answer FROM " + std::string(table) +
         " WHERE ";
}

Result<DeadLetterRow> read_row(const Statement& row) {
  DeadLetterRow read{.seq = row.integer(0)};
  auto& letter = read.letter;
  FLEXI_TRY(letter.id, core::MessageId::parse(row.text_view(1)));
  letter.action = row.text(2);
  letter.payload = row.text(3);
  letter.reason = row.text(4);
  letter.attempts = static_cast<unsigned>(row.integer(5));
  letter.accepted_at = core::from_unix_micros(row.integer(6));
  letter.dead_at = core::from_unix_micros(row.integer(7));
  letter.answer = row.text(8);
  return read;
}

/// "<dead_at>.<seq>" of the page's last letter.
Result<std::pair<std::int64_t, std::int64_t>> parse_cursor(std::string_view text) {
  std::int64_t dead_at = 0, seq = 0;
  const char* const end = text.data() + text.size();
  const auto first = std::from_chars(text.data(), end, dead_at);
  if (first.ec == std::errc() && first.ptr != end && *first.ptr == '.') {
    const auto second = std::from_chars(first.ptr + 1, end, seq);
    if (second.ec == std::errc() && second.ptr == end) return std::pair(dead_at, seq);
  }
  return core::invalid_argument("cursor must be the `next` of an earlier page");
}

}  // namespace

Result<core::KnownIds> find_ids(Connection& connection, const std::vector<core::MessageId>& ids,
                                std::string_view query) {
  if (ids.size() > core::KnownIds::kMost)
    return core::invalid_argument("at most " + std::to_string(core::KnownIds::kMost) + " ids at once");
  core::KnownIds known;
  auto row = connection.use(query);
  for (auto& id : ids) {
    row.bind(1, id.str());
    FLEXI_TRY(auto there, row.step());
    if (there) known.ids.push_back(id);
    row.reset();
  }
  return known;
}

Result<core::DeadLetterPage> list_dead_letters(Connection& connection, std::string_view table, unsigned limit,
                                               std::string_view cursor) {
  std::pair before(std::numeric_limits<std::int64_t>::max(), std::numeric_limits<std::int64_t>::max());
  if (!cursor.empty()) {
    FLEXI_TRY(before, parse_cursor(cursor));
  }
  core::DeadLetterPage page;
  runtime::PageBudget budget;
  auto rows = connection.use(select_from(table) + "(dead_at, seq) < (?1, ?2) ORDER BY dead_at DESC, seq DESC LIMIT ?3");
  rows.bind(1, before.first).bind(2, before.second).bind(3, std::int64_t{limit} + 1);
  std::string last;
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return page;
    if (page.letters.size() == limit || !budget.take({rows.text_view(3), rows.text_view(4), rows.text_view(8)})) {
      page.next = last;
      return page;
    }
    FLEXI_TRY(auto row, read_row(rows));
    page.letters.push_back(std::move(row.letter));
    last = std::to_string(rows.integer(7)) + "." + std::to_string(row.seq);
  }
}

Result<DeadLetterRow> find_dead_letter(Connection& connection, std::string_view table, const core::DeadLetterKey& key) {
  DeadLetterRow row;
  std::optional<DeadLetterRow> exact;  // an action's name otherwise also selects the labels of its destinations
  std::set<std::string> actions;
  auto rows =
      connection.use(select_from(table) + "id = ?1 AND (?2 = '' OR action = ?2 OR instr(action, ?2 || '@') = 1)");
  rows.bind(1, key.id.str()).bind(2, std::string_view(key.action));
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) break;
    FLEXI_TRY(row, read_row(rows));
    actions.insert(row.letter.action);
    if (row.letter.action == key.action) exact = row;
  }
  if (exact) return std::move(*exact);
  if (actions.empty()) return core::not_found("no dead letter with this id");
  if (actions.size() > 1) return core::ambiguous_dead_letter(actions);
  return row;
}

Result<std::vector<core::DeadLetterKey>> next_dead_letters(Connection& connection, std::string_view table,
                                                           const core::DeadLetterSweep& sweep, std::int64_t limit) {
  std::vector<core::DeadLetterKey> keys;
  auto rows = connection.use(
      "SELECT id, action, reason FROM " + std::string(table) +
      " WHERE dead_at <= ?1 AND (?2 = '' OR action = ?2 OR instr(action, ?2 || '@') = 1) ORDER BY dead_at, seq");
  rows.bind(1, core::to_unix_micros(sweep.before)).bind(2, std::string_view(sweep.action));
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found || std::ssize(keys) == limit) return keys;
    if (!core::is_selected({}, sweep.reason, {}, rows.text_view(2))) continue;
    FLEXI_TRY(auto id, core::MessageId::parse(rows.text_view(0)));
    keys.emplace_back(std::move(id), rows.text(1));
  }
}

}  // namespace flexi::drivers::sqlite
