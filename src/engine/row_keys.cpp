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

/// Keys that are lost can only turn the answer into "no".
void KeyProbe::add(rows::Row row) {
  const auto key = reader_.read(row);
  if (key.empty()) return;
  row.value = key;
  row.names = {};
  if (!keys_.append(row)) keys_.discard_open_batch();
}

bool KeyProbe::covers_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                            const SyncObserver& observer) {
  (void)keys_.flush();
  auto& sink = *job.sink;
  auto key = reader_.key();
  if (survey.state.adds_partition) {
    rows::SampleRow none;
    if (!PartitionRows(job).apply(keys_, none)) return false;
    key = survey.state.key;
  }
  keys_.close();
  if (!sink.traits().matches_rows || keys_.size() < survey.rows) return false;
  TableRun run{.rows = &keys_, .survey = survey, .key = key, .is_partial = true, .absent = AbsentRows::keep};
  const auto may_continue = [&observer]() -> Result<void> {
    if (observer.is_cancelled()) return core::cancelled("the run was interrupted");
    return core::ok();
  };
  const auto changes = merge_tables({sink, {table}, may_continue}, {&run, 1}, {.is_forced = true, .is_dry_run = true});
  return changes && run.matched_rows == survey.rows;
}

}  // namespace flexi::engine
