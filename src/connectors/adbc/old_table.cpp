// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/old_table.hpp"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>

#include "connectors/adbc/relation.hpp"
#include "core/scan_request.hpp"
#include "rows/exact_types.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

std::string signature_of_schema(const rows::Schema& schema) {
  std::string text;
  for (const auto& column : schema.columns) text += column.name + " " + column.native_type + "\n";
  return std::to_string(runtime::murmur64(text));
}

Result<LoadColumns> recorded_columns(const LoadRecord& record) {
  const auto types = record.types.empty() ? std::vector<DataType>() : rows::parse_storable_fields(record.types);
  if (!types) return core::invalid_argument("the types in its row of flexiconnect_loads cannot be read");
  LoadColumns columns;
  for (const auto& name : record.state.columns) {
    const auto found = std::ranges::find(*types, name, &DataType::name);
    const auto type = found == types->end() ? DataType{.name = name} : *found;
    columns.push_back({.type = type, .old_type = type, .was_empty = found == types->end()});
  }
  return columns;
}

LoadColumns described_columns(const rows::Schema& schema) {
  LoadColumns columns;
  for (const auto& column : schema.columns) {
    auto type = rows::storable_type(column, schema.engine).value_or(DataType());
    if (!type.children.empty()) type = {.kind = Kind::json};
    type.name = column.name;
    type.length = 0;
    columns.push_back({.type = type, .old_type = type, .was_empty = false});
  }
  return columns;
}

Result<OldTable> describe_old_table(Session& session, LoadLog& log, const TableName& name) {
  // The table first, because a claim precedes each change.
  FLEXI_TRY(const auto table, find_table(session, name));
  FLEXI_TRY(const auto records, log.read());
  OldTable old;
  if (!records.empty()) old.survey.state = records.front().state;
  old.survey.was_interrupted = is_claim(old.survey.state);
  if (!table && !records.empty()) {
    // Either it has been dropped, or a whole run has created it between those two questions.
    FLEXI_TRY(const auto created, find_table(session, name));
    if (created) return overtaken();
  }
  if (!table) return old;
  if (records.empty() || table->is_view)
    return core::conflict("sync has not created this table, and writes only its own through ADBC: drop it, or name "
                          "another --table or --schema");
  FLEXI_TRY(const auto relation, Relation::of_table(session, *table));
  const auto record = std::ranges::find(records, signature_of_schema(relation.schema()), &LoadRecord::signature);
  old.is_altered = record == records.end();
  if (old.is_altered) {
    FLEXI_TRY(const auto now, log.read());
    if (!now.empty() && now.front().state.run != old.survey.state.run) return overtaken();
    old.survey.hazards.push_back({"somebody else has changed its columns",
                                  "To replace the table, and the values of columns that the source lacks,"});
  }
  FLEXI_TRY(old.columns, old.is_altered ? described_columns(relation.schema()) : recorded_columns(*record));
  old.survey.exists = true;
  for (const auto& column : old.columns) old.survey.columns.push_back(column.type.name);
  return old;
}

}  // namespace

Result<OldTable> OldTable::of(Session& session, LoadLog& log, const TableName& name,
                              const tables::Partition& partition) {
  FLEXI_TRY(auto old, describe_old_table(session, log, name));
  auto& survey = old.survey;
  survey.partition = partition;
  old.states = {.partition = partition, .table = survey.state};
  FLEXI_TRY(survey.rows, survey.exists ? count_partition(session, name, old.columns, partition) : 0);
  if (partition.is_set()) {
    FLEXI_TRY(old.states.own, log.read_partition(partition));
    survey.state = old.states.surveyed(survey.rows);
    survey.was_interrupted = is_claim(survey.state);
  }
  if (old.is_altered) survey.state.position.clear();
  return old;
}

std::string partition_condition(const tables::Partition& partition, const LoadColumns& columns, const Vendor& vendor,
                                const std::string& row) {
  if (!partition.is_set()) return core::kAllRows;
  const auto* column = column_of_field(columns, partition.column);
  if (!column) return tables::kNoRowsCondition;
  const auto escaped = boost::replace_all_copy(partition.value, "'", vendor.has_backslash_escapes ? "\\'" : "''");
  return partition.condition(row + vendor.column(column->type.name), column->type.family(), "'" + escaped + "'");
}

Result<std::int64_t> count_partition(Session& session, const TableName& table, const LoadColumns& columns,
                                     const tables::Partition& partition) {
  const auto& vendor = session.vendor();
  if (!partition.is_set()) return session.count(table.sql(vendor));
  return session.count(table.sql(vendor) + " WHERE " + partition_condition(partition, columns, vendor));
}

Result<std::string> signature_of(Session& session, const TableName& name) {
  FLEXI_TRY(const auto table, find_table(session, name));
  if (!table) return overtaken();
  FLEXI_TRY(const auto relation, Relation::of_table(session, *table));
  return signature_of_schema(relation.schema());
}

}  // namespace flexi::connectors::adbc
