// SPDX-License-Identifier: Apache-2.0
#include "engine/kept_rows.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "rows/data_type.hpp"
#include "rows/parsed_schemas.hpp"
#include "rows/row_parser.hpp"
#include "runtime/values/date_time.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using runtime::JsonMember;
using tables::comma_separated;

namespace {

bool arrives_as_number(const JsonMember& field, const rows::Row& row, const TableRun& run,
                       rows::ParsedSchemas& schemas) {
  if (field.text.find_first_not_of("-.0123456789") != field.text.npos) return false;
  if (field.kind == JsonMember::Kind::scalar) return true;
  const auto schema = schemas.get(row.schema);
  const auto* declared = schema && schema.value() ? schema.value()->find(field.name) : nullptr;
  if (declared) return rows::holds_numbers(declared->type);
  return row.is_csv_row && !(run.is_cast_to_text && run.is_cast_to_text(field.name));
}

bool arrives_as_time(const JsonMember& field, const rows::Row& row, const TableRun& run, rows::ParsedSchemas& schemas) {
  constexpr std::size_t kDayBytes = 10;
  if (!runtime::DateTime::parse(field.text.substr(0, kDayBytes))) return false;
  const auto schema = schemas.get(row.schema);
  const auto* declared = schema && schema.value() ? schema.value()->find(field.name) : nullptr;
  if (declared) return rows::holds_dates(declared->type);
  return !(run.is_cast_to_text && run.is_cast_to_text(field.name));
}

/// Whether the field passes the test in each of the first rows.
Result<bool> begins_with(const TableRun& run, const std::string& name, decltype(arrives_as_time) test) {
  constexpr std::size_t kMaxRows = 100;
  rows::RowParser parser;
  rows::ParsedSchemas schemas;
  const auto passes = [&](const rows::Row& row) {
    if (!parser.parse(row)) return false;
    const auto* field = tables::find_name(parser.members(), name, &JsonMember::name);
    return field && test(*field, row, run, schemas);
  };
  bool all_pass = false;
  FLEXI_TRY(run.rows->visit_first([&](std::span<const rows::Row> records) -> Result<void> {
    all_pass = std::ranges::all_of(records.first(std::min(records.size(), kMaxRows)), passes);
    return core::ok();
  }));
  return all_pass;
}

/// A run by a cursor must not scan the table for them.
Result<Names> find_time_key(const ComparedTable& table, const tables::SyncChanges& changes) {
  Names times;
  for (const auto& name : table.comparison.text_key) {
    FLEXI_TRY(const bool has_times, table.run.is_partial ? false : begins_with(table.run, name, arrives_as_time));
    if (has_times || tables::has_name(changes.widened, name)) times.push_back(name);
  }
  return times;
}

/// Those of the key's text columns that have become UUIDs in the source, or have ceased to be.
Names find_uuid_key(const ComparedTable& table) {
  const auto& last = table.run.survey.state;
  const auto& types = table.run.state.key_types;
  const auto uuid = rows::DataType::widest(rows::Type::uuid).str();
  Names names;
  for (std::size_t i = 0; i < std::min({last.key.size(), last.key_types.size(), types.size()}); ++i) {
    const bool has_changed = (last.key_types[i] == uuid) != (types[i] == uuid);
    if (has_changed && tables::has_name(table.comparison.text_key, last.key[i])) names.push_back(last.key[i]);
  }
  return names;
}

std::string spellings_of(tables::KeySuspects::Kind kind) {
  using enum tables::KeySuspects::Kind;
  if (kind == numbers) return "as 1 in one run and as 1.0 in another";
  if (kind == uuids) return "in two ways, such as with and without hyphens or capital letters";
  return "in two ways, such as with and without a time of day, a T, a fraction or a zone";
}

/// A text column takes 1 and 1.0 for two keys. They may be, as versions are, so neither is changed into the other.
Result<void> refuse_respelled_keys(const ComparedTable& table, const tables::KeySuspects& suspects) {
  if (suspects.columns.empty()) return core::ok();
  FLEXI_TRY(const auto count, table.count_respelled_keys(suspects));
  if (count == 0) return core::ok();
  return core::conflict("the key (" + comma_separated(suspects.columns) + ") is written " +
                        spellings_of(suspects.kind) + ", so " + std::to_string(count) +
                        " of its rows would be stored twice. Write it as before, in the "
                        "source or with a --step; if these are different keys, add --force");
}

/// A new type may spell each value differently, as when a date becomes a time in SQLite.
bool has_new_key(const TableRun& run, const tables::SyncChanges& changes) {
  const auto& last = run.survey.state;
  if (!std::ranges::is_permutation(changes.key, last.key)) return true;
  if (changes.inserted == 0) return false;
  if (!last.key_types.empty()) return last.key_types != run.state.key_types;
  // 0.5.0 has not stored them.
  const bool is_retyped = std::ranges::find_first_of(changes.key, changes.widened) != changes.key.end();
  return is_retyped && last.settings != run.state.settings && changes.updated + changes.unchanged == 0;
}

}  // namespace

Result<Names> find_numeric_key(const TableRun& run, const Names& key) {
  Names numeric;
  for (const auto& name : key) {
    const bool was_numeric = run.keeps_rows() && tables::has_name(run.survey.state.numeric_key, name);
    FLEXI_TRY(const bool has_numbers, begins_with(run, name, arrives_as_number));
    if (was_numeric || has_numbers) numeric.push_back(name);
  }
  return numeric;
}

Result<void> approve_kept_rows(const ComparedTable& table, std::int64_t kept, tables::SyncChanges& changes) {
  const auto& run = table.run;
  const auto& options = table.options;
  changes.kept = run.is_partial ? 0 : kept;
  if (kept == 0) return core::ok();
  const auto absent = "this run did not find " + std::to_string(kept) + " of its rows";
  if (run.absent == AbsentRows::refuse)
    return core::conflict(absent + ", and cannot apply a changed query, filter, mask or step to them. To delete them, "
                                   "add --force; to keep them as they are, add --keep");
  if (run.absent == AbsentRows::undecided)
    return core::conflict(fmt::format("{}, and cannot tell whether they have left the filter or the source. To delete "
                                      "them, add --deletes; to keep them as they are, add --keep",
                                      absent));
  if (has_new_key(run, changes) && !options.keeps_rows && !run.is_partial)
    return core::conflict(absent + " by the new key or its new type (" + comma_separated(changes.key) +
                          "). To delete them, run once without --cursor; to keep them, add --keep");
  if (changes.inserted == 0 || options.is_forced) return core::ok();
  FLEXI_TRY(const auto numbers, find_numeric_key(run, table.comparison.text_key));
  FLEXI_TRY(refuse_respelled_keys(table, {numbers, tables::KeySuspects::Kind::numbers}));
  FLEXI_TRY(refuse_respelled_keys(table, {find_uuid_key(table), tables::KeySuspects::Kind::uuids}));
  FLEXI_TRY(const auto times, find_time_key(table, changes));
  return refuse_respelled_keys(table, {times, tables::KeySuspects::Kind::times});
}

}  // namespace flexi::engine
