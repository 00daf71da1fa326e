// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/event_writer.hpp"

#include <algorithm>
#include <utility>

#include "connectors/mysql/json_values.hpp"
#include "core/timestamp.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mysql::changes {

void EventWriter::append_cells(runtime::ByteBuffer& out, const RowLayout& layout, std::span<const Cell> row,
                               const std::vector<std::size_t>& indexes) {
  char separator = '{';
  if (!row.empty())
    for (const auto i : indexes) {
      out += std::exchange(separator, ',');
      out.append(layout.quoted_names[i]).push_back(':');
      if (append_json_value(out, layout.columns[i], row[i])) continue;
      intake_.diagnostics().report(invalid_text(layout.table_name, layout.columns[i]));
    }
  if (separator == '{') out += "null";
  else out += '}';
}

RowLayout::RowLayout(const std::string& database, const Table& table)
    : database_name(database), table_name(table.name), columns(table.columns),
      source(runtime::JsonWriter()
                 .begin_object()
                 .field("connector", kEngine)
                 .field("db", database)
                 .field("table", table.name)
                 .take()) {
  for (std::size_t i = 0; i < columns.size(); ++i) {
    quoted_names.push_back(runtime::JsonWriter().value(columns[i].name).take());
    all.push_back(i);
    if (columns[i].family == Family::json) json.push_back(i);
  }
  for (const auto& name : table.key)
    key.push_back(static_cast<std::size_t>(std::ranges::find(columns, name, &Column::name) - columns.begin()));
  if (std::ranges::count(key, columns.size()) > 0) key.clear();
}

// Destinations tell snapshots apart by "lsn". One with a key can resume, so its "lsn" changes only at a reset.
void EventWriter::begin_snapshot(const RowLayout& layout) {
  const auto micros = core::to_unix_micros(std::chrono::system_clock::now());
  const auto lsn = layout.key.empty() ? static_cast<std::uint64_t>(micros) : position_.start_micros;
  debezium_.begin_snapshot(micros, lsn);
  stamp_ = R"(,"snapshot":true,"ts_ms":)" + std::to_string(micros / 1000) + R"(,"lsn":)" + std::to_string(lsn) + "}}";
}

void EventWriter::begin_transaction(const Landmark& transaction) {
  if (debezium_.is_enabled())
    return debezium_.begin_transaction(static_cast<std::int64_t>(transaction.commit_micros), transaction.gtid.str());
  stamp_.assign(R"(,"snapshot":false,"ts_ms":)")
      .append(std::to_string(transaction.commit_micros / 1000))
      .append(R"(,"gtid":)");
  runtime::append_json_string(stamp_, transaction.gtid.str());
  stamp_ += "}}";
}

bool EventWriter::add(const RowLayout& layout, const RowEvent& event) {
  if (event.op == 'u' &&
      std::ranges::any_of(layout.key, [&event](auto i) { return event.before[i] != event.after[i]; })) {
    add(layout, {.op = 'd', .before = event.before});
    return add(layout, {.op = 'c', .after = event.after});
  }
  if (event.op != 'r') structures_.mark_outdated(layout.table_name);
  if (debezium_.is_enabled()) return add_debezium(layout, event);
  key_.clear();
  append_cells(key_, layout, event.after.empty() ? event.before : event.after, layout.key);
  const auto key = key_.view();
  value_.clear();
  value_.append(R"({"op":")").append({&event.op, 1}).append(R"(","key":)").append(key);
  append_cells(value_.append(R"(,"before":)"), layout, event.before, layout.all);
  append_cells(value_.append(R"(,"after":)"), layout, event.after, layout.all);
  if (layout.key.empty()) append_json_nulls(R"(,"before_json_nulls":[)", layout, event.before);
  append_json_nulls(R"(,"json_nulls":[)", layout, event.after);
  value_.append(R"(,"source":)").append(layout.source).append(stamp_);
  return add_record({.value = value_.view(), .key = key.starts_with('{') ? Cell(key) : std::nullopt});
}

bool EventWriter::add_debezium(const RowLayout& layout, const RowEvent& event) {
  const auto& [key, value] = debezium_.write(layout, event, intake_.diagnostics());
  if (layout.debezium->omits(event.op, intake_.diagnostics())) return true;
  const auto& topic = layout.debezium->topic();
  if (key.empty()) return add_record({.value = value}, {}, topic);
  const bool has_room = add_record({.value = value, .key = key}, {}, topic);
  if (!layout.debezium->has_tombstone(event.op)) return has_room;
  return add_record({.key = key}, {}, topic) && has_room;
}

void EventWriter::append_json_nulls(std::string_view member, const RowLayout& layout, std::span<const Cell> row) {
  bool has_begun = false;
  for (const auto i : layout.json)
    if (!row.empty() && runtime::trimmed(row[i].value_or("")) == "null")
      value_.append(std::exchange(has_begun, true) ? "," : member).append(layout.quoted_names[i]);
  if (has_begun) value_ += ']';
}

void EventWriter::add_control_event(tables::ControlEvent::Kind kind, const std::string& table) {
  const bool is_repeated = position_.is_settled && kind == tables::ControlEvent::Kind::settled;
  position_.is_settled = kind == tables::ControlEvent::Kind::settled;
  if (!intake_.needs_control_events()) return;
  tables::ControlEvent event{.kind = kind,
                             .definition = {.engine = kEngine, .origin = position_.origin, .table = table}};
  if (!table.empty()) {
    const auto& definition = position_.tables.at(table).definition();
    event.definition.columns = definition.columns;
    event.definition.key = definition.key;
  }
  structures_.complete(event);
  // A repetition depends on the clock, so it has no number, which would change the ids of later events.
  if (is_repeated) intake_.add({.value = event.value()}, {.schema = event.definition.str(), .is_control = true});
  else add_record({.value = event.value()}, event.definition.str());
}

bool EventWriter::add_record(const core::Record& record, std::string_view definition, std::string_view topic) {
  if (partition_.empty()) partition_ = "binlog " + std::to_string(position_.start_micros);
  core::Origin origin{
      .partition = partition_, .sequence = ++position_.count, .schema = definition, .is_control = !definition.empty()};
  origin.topic = topic;
  if (intake_.needs_dedup_keys())
    origin.dedup_key = dedup_key_.assign(partition_).append(" ").append(std::to_string(position_.count));
  return intake_.add(record, origin);
}

}  // namespace flexi::connectors::mysql::changes
