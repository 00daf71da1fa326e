// SPDX-License-Identifier: Apache-2.0
#include "engine/row_keys.hpp"

#include "engine/load.hpp"
#include "engine/partition_rows.hpp"
#include "runtime/text/json.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using runtime::JsonMember;

std::string KeyReader::read(const rows::Row& row) {
  if (!parser_.parse(row)) return {};
  std::string json;
  for (const auto& name : key_) {
    const auto* field = tables::find_name(parser_.members(), name, &JsonMember::name);
    if (!field || field->kind == JsonMember::Kind::null) return {};
    if (field->text.empty() && key_.size() == 1) return {};
    json += json.empty() ? '{' : ',';
    runtime::append_json_string(json, field->name);
    json += ':';
    if (field->kind == JsonMember::Kind::string) runtime::append_json_string(json, field->text);
    else json += field->text;
  }
  return json + '}';
}

void KeyProbe::add(rows::Row row) {
  const auto key = reader_.read(row);
  if (key.empty()) return;
  row.value = key;
  row.names = {};
  if (keys_.append(row)) return;
  keys_.discard_open_batch();
  has_lost_keys_ = true;
}

Result<void> KeyProbe::add_all(const rows::RowSpool& rows) {
  return rows.for_each_row([this](const rows::Row& row) -> Result<void> {
    add(row);
    return core::ok();
  });
}

std::optional<TableRun> KeyProbe::compare(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                                          const Names& key, const SyncObserver& observer) {
  if (rows::SampleRow none; survey.state.adds_partition && !PartitionRows(job).apply(keys_, none)) return std::nullopt;
  keys_.close();
  auto& sink = *job.sink;
  if (!sink.traits().matches_rows) return std::nullopt;
  TableRun run{
      .rows = &keys_, .survey = survey, .key = key, .is_partial = true, .is_probe = true, .absent = AbsentRows::keep};
  const auto may_continue = [&observer]() -> Result<void> {
    if (observer.is_cancelled()) return core::cancelled("the run was interrupted");
    return core::ok();
  };
  const auto changes = merge_tables({sink, {table}, may_continue}, {&run, 1}, {.is_forced = true, .is_dry_run = true});
  if (!changes) return std::nullopt;
  return run;
}

std::optional<std::int64_t> KeyProbe::count_stored(const SyncJob& job, std::size_t table,
                                                   const tables::SyncSurvey& survey, const SyncObserver& observer) {
  if (!keys_.flush() || has_lost_keys_) return std::nullopt;
  if (keys_.size() == 0) return 0;
  const auto run =
      compare(job, table, survey, survey.state.adds_partition ? survey.state.key : reader_.key(), observer);
  if (!run || !run->changes) return std::nullopt;
  // A table whose key would have to be altered first is not compared.
  const bool is_compared = run->changes->inserted + run->changes->updated + run->changes->unchanged > 0;
  return is_compared ? std::optional(run->matched_rows) : std::nullopt;
}

bool KeyProbe::covers_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                            const SyncObserver& observer) {
  (void)keys_.flush();
  return keys_.size() >= survey.rows && count_stored(job, table, survey, observer) == survey.rows;
}

bool KeyProbe::agrees_with_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                                 const SyncObserver& observer) {
  if (!keys_.flush() || has_lost_keys_) return false;
  if (keys_.size() == 0) return true;
  const auto run = compare(job, table, survey, survey.state.key, observer);
  return run && run->changes && run->changes->updated == 0;
}

}  // namespace flexi::engine
