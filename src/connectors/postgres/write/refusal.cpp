// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/refusal.hpp"

#include <algorithm>
#include <array>

#include "connectors/postgres/write/statements.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::chrono::milliseconds kDiagnosisTimeout{1'000};

bool is_too_long(std::string_view text, const Column& column) {
  const auto characters =
      std::ranges::count_if(text.substr(0, text.find_last_not_of(' ') + 1), [](char c) { return (c & 0xc0) != 0x80; });
  return column.max_length > 0 && static_cast<std::size_t>(characters) > column.max_length;
}

/// The first cell that its column's type refuses.
std::optional<std::size_t> find_invalid_cell(pg::BlockingConnection& connection, const Target& target, const Row& row) {
  for (std::size_t i = 0; i < row.columns.size() && !connection.is_broken(); ++i) {
    const auto& column = *row.columns[i];
    if (!row.cells[i] || is_raw(&column, target)) continue;
    const auto sql = "SELECT " + converted("$1::text", column) + "::" + column.declared_type + " IS NULL";
    if (is_too_long(*row.cells[i], column) ||
        !connection.ask(sql, {pg::text(std::string(*row.cells[i]))}, kDiagnosisTimeout))
      return i;
  }
  return std::nullopt;
}

/// The row's first cell in a column of this constraint or index.
std::optional<std::size_t> find_constrained_cell(pg::BlockingConnection& connection, const Table& table, const Row& row,
                                                 const std::string& constraint) {
  if (constraint.empty()) return std::nullopt;
  constexpr const char* kSelect = R"(
SELECT attname::text FROM pg_attribute WHERE attrelid = $1::oid AND attnum IN (
  SELECT unnest(conkey) FROM pg_constraint WHERE conrelid = $1::oid AND conname = $2::text UNION ALL
  SELECT unnest(indkey::smallint[]) FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = $1::oid AND relname = $2::text))";
  const auto names = connection.ask(kSelect, {pg::number(table.oid), pg::text(constraint)}, kDiagnosisTimeout);
  for (std::size_t i = 0; names && i < row.columns.size(); ++i)
    for (int name = 0; name < names.value().size(); ++name)
      if (names.value().text(name, 0) == row.columns[i]->name) return i;
  return std::nullopt;
}

}  // namespace

/// Triggers can raise any code, so the list names the classes that concern the connection, the server or the schema.
bool concerns_one_record(std::string_view sqlstate) {
  constexpr std::array kOthers{"",   "08", "0A", "25", "26", "28", "3D", "3F", "40",
                               "42", "53", "55", "57", "58", "72", "F0", "HV", "XX"};
  constexpr std::string_view kGeneratedAlways = "428C9", kSequenceExhausted = "2200H";
  return sqlstate == kGeneratedAlways ||
         (sqlstate != kSequenceExhausted &&
          std::find(kOthers.begin(), kOthers.end(), sqlstate.substr(0, 2)) == kOthers.end());
}

bool may_concern_one_record(std::string_view sqlstate) {
  constexpr std::array kClasses{"0A", "3F", "42", "55", "HV", "XX"};
  constexpr std::string_view kLockNotAvailable = "55P03";
  constexpr std::string_view kNoUniqueIndex = "42P10";
  return sqlstate != kLockNotAvailable && sqlstate != kNoUniqueIndex &&
         std::find(kClasses.begin(), kClasses.end(), sqlstate.substr(0, 2)) != kClasses.end();
}

std::string_view nul_advice(std::string_view sqlstate, std::string_view reason) {
  // The server names the bytes, unless it refuses an escape in JSON.
  const bool is_nul = sqlstate == "22021" ? reason.ends_with("0x00") : sqlstate == "22P05" && !reason.contains("0x");
  return is_nul ? " (for NUL characters, add nul=replace or nul=remove to the destination's address)" : "";
}

core::Error describe_refusal(pg::BlockingConnection& connection, const Table& table, const Target& target,
                             const Row& row, std::string_view sqlstate,
                             const pg::BlockingConnection::ErrorFields& fields, core::Error error) {
  auto reason = fields.constraint.empty() ? fields.message : fields.message + " (" + fields.constraint + ")";
  auto cell =
      sqlstate.starts_with("23") ? find_constrained_cell(connection, table, row, fields.constraint) : std::nullopt;
  if (!cell && (sqlstate.starts_with("22") || sqlstate == "23514")) cell = find_invalid_cell(connection, target, row);
  if (cell && sqlstate == "23505" && target.key.empty() && !target.payload)
    reason += " (to update existing rows, add ?upsert= with the key's columns)";
  if (cell && row.cells[*cell].value_or("").starts_with("0000-00-00"))
    reason += " (for MySQL's zero dates, add zero_dates=null to its address)";
  reason += nul_advice(sqlstate, fields.message);
  error.message =
      cell ? runtime::cell_problem(row.columns[*cell]->name, row.cells[*cell].value_or(""), "is refused: " + reason)
           : "the table refuses the row: " + reason;
  error.code = {};
  return error;
}

}  // namespace flexi::connectors::postgres
