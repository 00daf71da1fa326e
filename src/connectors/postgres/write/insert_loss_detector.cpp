// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/insert_loss_detector.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::chrono::milliseconds kSequenceCheckTimeout{1'000};
constexpr int kMaxSecondDigits = 6;

/// The highest number that the column's sequence will not issue any more. For a role that may not read it, it counts as
/// unused.
constexpr const char* kSelectIssuedNumber = R"(
SELECT seqrelid::regclass::text, coalesce(CASE WHEN has_sequence_privilege(seqrelid, 'SELECT, USAGE') THEN pg_sequence_last_value(seqrelid) END, seqstart - 1)
FROM pg_sequence WHERE seqrelid = pg_get_serial_sequence($1::text, $2::text)::regclass AND seqincrement > 0)";

/// Whether a zone other than UTC follows the time of day.
bool names_other_zone(std::string_view time) {
  constexpr std::size_t kClockAt = 11;
  const auto is_foreign = [](runtime::ByteVector bytes) { return (bytes > ':') | (bytes < '.'); };
  const bool has_iso_date = time.size() > kClockAt && time[4] == '-' && time[7] == '-';
  if (has_iso_date && !runtime::has_byte(time.substr(kClockAt), is_foreign)) return false;
  const auto end = time.find_first_not_of("0123456789:. ", time.find(':'));
  if (end == time.npos || time.substr(end) == "Z") return false;
  auto rest = runtime::in_lower_case(time.substr(end));
  if (const auto sign = rest.find_first_of("+-"); sign != rest.npos)
    return rest.find_first_of("123456789", sign) < rest.find(' ', sign);
  for (const std::string_view word : {"am", "pm", "utc", "gmt", "z", "bc", "ad"})
    if (const auto at = rest.find(word); at != rest.npos) rest.erase(at, word.size());
  return rest.find_first_not_of(" 0123456789") != rest.npos;
}

}  // namespace

core::Result<void> InsertLossDetector::prepare(pg::BlockingConnection& connection, const Table& table) {
  row_columns_.clear();
  row_states_.clear();
  if (std::exchange(table_oid_, table.oid) != table.oid) {
    states_.clear();
    is_known_to_drop_rows_ = false;
  }
  const auto is_known = [this](auto& entry) {
    return states_[entry.first].declared_type == entry.second.declared_type;
  };
  if (std::ranges::all_of(table.columns, is_known)) return core::ok();
  FLEXI_TRY(const auto limits, read_value_limits(connection, table.oid));
  for (const auto& entry : table.columns) {
    if (is_known(entry)) continue;
    const auto& [name, column] = entry;
    const auto& type = column.base_type;
    auto& state = states_[name] = {.declared_type = column.declared_type,
                                   .may_have_sequence = type == "smallint" || type == "integer" || type == "bigint"};
    if (may_round_) continue;
    state.drops_zone = type.ends_with("without time zone");
    state.drops_members = type.starts_with("jsonb");
    if (const auto found = limits.find(name); found != limits.end() && found->second.kind != ValueLimit::Kind::label)
      state.limit = found->second;
    else if (column.category == 'D')
      state.limit = ValueLimit{.kind = ValueLimit::Kind::seconds, .scale = kMaxSecondDigits};
  }
  return core::ok();
}

void InsertLossDetector::note(const Row& row, bool advances_sequences) {
  if (row.columns != row_columns_) {
    row_columns_ = row.columns;
    row_states_.clear();
    for (std::size_t i = 0; i < row.columns.size(); ++i) {
      auto& state = states_[row.columns[i]->name];
      const bool may_change_values = state.drops_zone || state.drops_members || state.limit;
      if (may_change_values || (state.may_have_sequence && !advances_sequences)) row_states_.emplace_back(i, &state);
    }
  }
  for (const auto& [i, watched] : row_states_) {
    auto& state = *watched;
    const auto& cell = row.cells[i];
    if (!cell || state.is_reported || state.finding) continue;
    const auto& column = *row.columns[i];
    if (std::int64_t number = 0; state.may_have_sequence) {
      std::from_chars(cell->data(), cell->data() + cell->size(), number);
      state.highest = std::max(state.highest, number);
    } else if (state.drops_zone && names_other_zone(*cell)) {
      state.finding = {"time-zone-dropped"_code,
                       runtime::cell_problem(column.name, *cell, "was stored without its time zone"),
                       "use a type with a time zone, or accept this with ?round=yes"};
    } else if (state.drops_members && runtime::has_repeated_name(*cell)) {
      state.finding = {"json-member-dropped"_code,
                       runtime::cell_problem(column.name, *cell,
                                             "repeats a member's name, and jsonb has kept only the last"),
                       "use json, or accept this with ?round=yes"};
    } else if (const auto value = state.limit ? state.limit->find_misfit(*cell, column) : std::nullopt) {
      state.finding = {"value-rounded"_code,
                       runtime::cell_problem(column.name, *value, "was rounded to " + column.declared_type),
                       "use a wider type, or accept this with ?round=yes"};
    }
  }
}

void InsertLossDetector::discard() {
  has_dropped_row_ = false;
  for (auto& [name, state] : states_) {
    state.highest = 0;
    state.finding.reset();
  }
}

bool InsertLossDetector::has_unchecked_numbers() const {
  return std::ranges::any_of(states_, [](const auto& entry) { return entry.second.highest > 0; });
}

void InsertLossDetector::report(pg::BlockingConnection& connection, const TableAddress& address,
                                const core::Diagnostics& diagnostics) {
  for (auto& [name, state] : states_) {
    if (state.highest > std::max<std::int64_t>(state.issued, 0))
      state.finding = check_sequence(connection, address, name, state);
    if (!state.finding) continue;
    diagnostics.report(*state.finding);
    state.is_reported = true;
  }
  if (has_dropped_row_) {
    diagnostics.report("row-dropped"_code, "a trigger or rule has dropped a row, which counts as delivered",
                       "to get a dead letter, let it raise an exception");
    is_known_to_drop_rows_ = true;
  }
  discard();
}

std::optional<core::Diagnostic> InsertLossDetector::check_sequence(pg::BlockingConnection& connection,
                                                                   const TableAddress& address, const std::string& name,
                                                                   ColumnState& state) {
  const auto rows =
      connection.ask(kSelectIssuedNumber, {pg::text(address.table), pg::text(name)}, kSequenceCheckTimeout);
  if (!rows) return {};  // the rows are stored, and the next ones ask again
  state.may_have_sequence = rows.value().size() > 0;
  if (!state.may_have_sequence) return {};
  state.issued = rows.value().integer(0, 1);
  if (state.highest <= state.issued) return {};
  const auto column = pg::quoted_name(name);
  return core::Diagnostic{"sequence-behind"_code,
                          "column " + column +
                              ": the given numbers do not advance its sequence, which may issue them again",
                          "When all rows are stored, run: SELECT setval(" + quoted_literal(rows.value().text(0, 0)) +
                              ", max(" + column + ")) FROM " + address.table};
}

}  // namespace flexi::connectors::postgres
