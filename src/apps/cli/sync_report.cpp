// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/sync_report.hpp"

#include <algorithm>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/table.hpp"
#include "apps/client/exchange.hpp"
#include "apps/sync/sync_action.hpp"
#include "engine/retries.hpp"

namespace flexi::apps::cli {

namespace {

std::string remarks_on(const engine::SyncedTable& table) {
  const auto& changes = table.changes;
  tables::Names remarks;
  if (table.error) remarks.emplace_back("failed");
  else if (changes.is_created) remarks.emplace_back("created");
  else if (changes.key.empty() && changes.deleted > 0) remarks.emplace_back("replaced");
  if (table.filtered > 0) remarks.push_back(with_thousands(table.filtered) + " filtered");
  if (changes.superseded > 0) remarks.push_back(with_thousands(changes.superseded) + " superseded");
  if (!changes.drift().empty()) remarks.push_back(changes.drift());
  remarks.insert(remarks.end(), changes.remarks.begin(), changes.remarks.end());
  std::string text;
  for (const auto& remark : remarks) text += (text.empty() ? "" : "; ") + remark;
  return text;
}

std::vector<std::string> summary_line(const engine::SyncedTable& table) {
  if (table.error) return {table.name, "-", "-", "-", "-", "-", remarks_on(table)};
  const auto& changes = table.changes;
  std::vector line{table.name};
  for (const auto count : {table.read, changes.inserted, changes.updated, changes.deleted, changes.unchanged})
    line.push_back(with_thousands(count));
  if (auto remarks = remarks_on(table); !remarks.empty()) line.push_back(std::move(remarks));
  return line;
}

void write_sync_counts(runtime::JsonWriter& json, const engine::SyncedTable& table) {
  const auto& changes = table.changes;
  json.field("read", table.read).field("filtered", table.filtered).field("inserted", changes.inserted);
  json.field("updated", changes.updated).field("deleted", changes.deleted).field("unchanged", changes.unchanged);
  json.field("kept", changes.kept).field("superseded", changes.superseded);
}

}  // namespace

std::string with_thousands(std::int64_t count) {
  auto digits = std::to_string(count);
  for (auto at = std::ssize(digits) - 3; at > 0; at -= 3) digits.insert(static_cast<std::size_t>(at), ",");
  return digits;
}

std::string sync_summary(const std::vector<engine::SyncedTable>& tables, bool is_dry_run) {
  std::vector<std::vector<std::string>> lines{{"table", "read", "inserted", "updated", "deleted", "unchanged"}};
  for (const auto& table : tables) lines.push_back(summary_line(table));
  for (std::size_t column = 1; column < lines.front().size(); ++column) {
    std::size_t width = 0;
    for (const auto& line : lines) width = std::max(width, line[column].size());
    for (auto& line : lines) line[column].insert(0, width - line[column].size(), ' ');
  }
  return format_table(lines) + (is_dry_run ? "This was a dry run: nothing has changed.\n" : "");
}

void write_synced_tables(runtime::JsonWriter& json, const std::vector<engine::SyncedTable>& tables) {
  write_sync_counts(json, sum_of_tables(tables));
  json.key("tables").begin_array();
  for (const auto& table : tables) {
    const auto& changes = table.changes;
    write_sync_counts(json.begin_object().field("name", table.name), table);
    json.field("created", changes.is_created).field("full_read", !table.is_partial);
    for (const auto& [name, list] :
         {std::pair{"key", &changes.key},
          {"added", &changes.added},
          {"widened", &changes.widened},
          {"missing", &changes.missing},
          {"remarks", &changes.remarks}}) {
      json.key(name).begin_array();
      for (const auto& item : *list) json.value(item);
      json.end_array();
    }
    json.field("error", table.error ? engine::error_text(*table.error) : "").end_object();
  }
  json.end_array();
}

}  // namespace flexi::apps::cli
