// SPDX-License-Identifier: Apache-2.0
#include "tables/partition.hpp"

#include <algorithm>

#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/values/date_time.hpp"
#include "runtime/values/numbers.hpp"

namespace flexi::tables {

using core::Result;

Result<Partition> Partition::parse(std::string_view text) {
  constexpr std::size_t kMaxBytes = 120;  // in MySQL, the name of a state has at most 191
  if (text.empty()) return Partition();
  const auto equals = std::min(text.find('='), text.size());
  Partition partition{.column = std::string(runtime::trimmed(text.substr(0, equals))),
                      .value = std::string(runtime::trimmed(text.substr(std::min(equals + 1, text.size()))))};
  if (partition.column.empty() || partition.value.empty())
    return core::invalid_argument("--partition needs COLUMN=VALUE, such as day=2026-03-01");
  if (partition.value.find('=', partition.value.find_first_of(",/")) != std::string::npos)
    return core::invalid_argument("--partition takes one column: join several values into one, such as part=eu-2026");
  const auto is_odd = [](unsigned char c) { return c < ' ' || c == '\\'; };
  if (text.size() > kMaxBytes || std::ranges::any_of(text, is_odd) || !runtime::is_utf8(text))
    return core::invalid_argument("--partition takes at most 120 bytes of UTF-8, without backslashes or line breaks");
  return partition;
}

std::string Partition::state_name(const std::string& table) const {
  return table + "/" + runtime::in_lower_case(column) + "=" + value;
}

rows::Type Partition::value_type() const {
  if (const auto number = runtime::parse_int64(value); number && std::to_string(*number) == value)
    return rows::Type::integer;
  const auto time = runtime::DateTime::parse(value);
  return time && time->form == runtime::DateTime::Form::date ? rows::Type::date : rows::Type::text;
}

std::string Partition::condition(const std::string& column_sql, rows::Type type,
                                 const std::string& text_literal) const {
  const auto equals = column_sql + " = ";
  if (type == rows::Type::boolean && (value == "true" || value == "false")) return equals + value;
  if (rows::holds_numbers(type)) {
    const bool is_number = value.find_first_not_of("-.0123456789") == value.npos && runtime::is_json(value);
    return is_number ? equals + value : kNoRowsCondition;
  }
  if (rows::holds_dates(type) && !rows::parse_stored_time(value)) return kNoRowsCondition;
  return equals + text_literal;
}

core::Error Partition::respelled_value() const {
  return core::invalid_argument("the column \"" + column + "\" would not store " + value +
                                " as --partition writes it: write it as the table does, or make the column text");
}

std::int64_t PartitionStates::last_shared_run() const {
  return table.partition_column == runtime::in_lower_case(partition.column) ? table.shared_run : table.run;
}

SyncState PartitionStates::surveyed(std::int64_t rows) const {
  const bool keeps_source = is_current() || (own.run > 0 && table.has_other_rows);
  auto state = keeps_source ? own : table;
  state.made_text = table.made_text;
  state.partition_column.clear();
  if (!table.has_other_rows) state.origin_of_partitions = table.origin;
  if (is_current()) return state;
  state.run = last_shared_run();
  state.rows = state.run == 0 ? 0 : rows;
  state.position.clear();
  state.is_followed |= own.is_followed;
  if (state.run == 0) state.origin = {};
  return state;
}

PartitionStates PartitionStates::after(const Run& run) const {
  const bool is_first = table.run == 0 || run.has_created_table;
  PartitionStates next{.partition = partition, .table = is_first ? run.after : table, .own = run.after};
  auto& whole = next.table;
  whole.run = next.own.run = table.run + 1;
  whole.partition_column = runtime::in_lower_case(partition.column);
  whole.shared_run = is_first ? table.run : last_shared_run();
  whole.rows = is_first ? run.after.rows : table.rows + run.after.rows - run.before.rows;
  // Without the flag, not even the same source brings back the rows of a partition whose column was added.
  whole.has_other_rows |=
      run.after.has_other_rows || run.after.adds_partition || !whole.origin.is_same(run.after.origin);
  whole.synced_at = run.after.synced_at;
  // A new partition continues from these.
  for (const auto list :
       {&SyncState::made_text, &SyncState::spellings, &SyncState::masks, &SyncState::excluded, &SyncState::missing})
    whole.*list = run.after.*list;
  for (const auto& column : run.after.columns)
    if (!has_name(whole.columns, column)) whole.columns.push_back(column);
  if (!run.after.key.empty()) whole.key = run.after.key;
  whole.position.clear();
  return next;
}

}  // namespace flexi::tables
