// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/snapshot_reader.hpp"

#include <algorithm>

#include "connectors/mysql/json_values.hpp"
#include "connectors/mysql/lossy_text.hpp"

namespace flexi::connectors::mysql::changes {

using core::Result;

namespace {

constexpr std::chrono::minutes kSnapshotSilence{30};

/// A comparison of rows would not use the index.
std::string after_key(std::span<const std::string> key, std::span<const std::string> literals) {
  const auto name = quoted_name(key.front());
  const auto greater = name + " > " + literals.front();
  return literals.size() == 1 ? greater
                              : greater + " OR " + name + " = " + literals.front() + " AND (" +
                                    after_key(key.subspan(1), literals.subspan(1)) + ")";
}

std::string range_query(const Table& table, const tables::KeyRange& range) {
  auto sql =
      "SELECT " + select_list(table.columns) + select_lossy_column(table.columns) + " FROM " + quoted_name(table.name);
  if (!range.after.empty()) sql += " WHERE (" + after_key(table.key, range.after) + ")";
  if (!range.until.empty())
    sql += (range.after.empty() ? " WHERE " : " AND ") + quoted_name(table.key.front()) + " <= " + range.until.front();
  return has_ordered_key(table) ? sql + " ORDER BY " + quoted_names(table.key) : sql;
}

/// Rows from two views may violate a second unique key that each of them satisfies, and would show a foreign
/// key's action in part.
bool is_splittable(const PlannedTable& planned) {
  const auto& table = planned.table;
  if (planned.needs_one_view) return false;
  for (const auto* action : {" CASCADE", " SET NULL"})
    if (planned.create_statement.contains(action)) return false;
  if (!has_ordered_key(table) || table.unique_keys.size() > 1 || table.storage_engine != "InnoDB") return false;
  const auto& first = *table.find(table.key.front());
  return first.family == Family::integer && first.data_type != "year";
}

/// Divides the values of the key's first column evenly.
Result<tables::KeyRanges> split_by_number(Connection& connection, const Table& table, std::size_t count) {
  const auto column = quoted_name(table.key.front());
  const auto lowest = "CAST(MIN(" + column + ") AS DECIMAL(30))";
  std::string list;
  for (std::size_t i = 1; i < count; ++i)
    list += (i == 1 ? "" : ", ") + lowest + " + FLOOR((MAX(" + column + ") - " + lowest + ") * " + std::to_string(i) +
            " / " + std::to_string(count) + ")";
  FLEXI_TRY(const auto rows, connection.query("SELECT " + list + " FROM " + quoted_name(table.name), kSnapshotSilence));
  std::vector<tables::KeyValues> bounds;
  for (const auto& number : rows.at(0))
    if (!number.empty()) bounds.push_back({number});
  return tables::split_at(bounds);
}

/// Locks it against migrations.
/// @return whether the view shows it as planned
Result<bool> pin_table(Connection& connection, const PlannedTable& planned) {
  constexpr unsigned kDefinitionChanged = 1412;
  const auto read = connection.execute("SELECT " + select_list(planned.table.columns) + " FROM " +
                                           quoted_name(planned.table.name) + " LIMIT 1",
                                       kSnapshotSilence);
  if (!read &&
      (connection.error_number() == kDefinitionChanged || read.error().kind == core::ErrorKind::invalid_argument))
    return false;
  FLEXI_TRY(read);
  FLEXI_TRY(const auto statement, read_create_statement(connection, planned.table.name));
  return statement == planned.create_statement;
}

class SnapshotReader final : public tables::RangeReader {
 public:
  SnapshotReader(std::span<PlannedTable> plan, ReadView view) : plan_(plan), view_(std::move(view)) {}
  SnapshotReader(std::span<PlannedTable> plan, Connection& connection) : plan_(plan), plain_(&connection) {}

  Result<bool> lock(std::size_t index) override {
    if (!view_) return true;
    const runtime::WaitObserver::Scope scope(view_->observer());
    const auto& planned = plan_[index];
    const bool is_further_range = planned.included && planned.table.storage_engine == "InnoDB";
    FLEXI_TRY(is_further_range ? view_->open_after(*planned.included) : view_->open(planned.table));
    return pin_table(connection(), planned);
  }

  Result<tables::RangePlan> plan(std::size_t index, std::size_t wanted_ranges) override {
    auto& planned = plan_[index];
    planned.included = view_ ? view_->included() : binlog::GtidSet();
    tables::RangePlan plan{.is_resumable = has_ordered_key(planned.table)};
    if (!planned.unread.empty()) {
      plan.ranges = planned.unread;
    } else if (wanted_ranges > 1 && is_splittable(planned)) {
      FLEXI_TRY(plan.ranges, split_by_number(connection(), planned.table, wanted_ranges));
    }
    return plan;
  }

  Result<bool> scan(std::size_t index, const tables::KeyRange& range, const RowHandler& handle) override {
    FLEXI_TRY(connection().stream(range_query(plan_[index].table, range), handle, kSnapshotSilence));
    return true;
  }

  Result<void> unlock() override { return view_ ? view_->release() : core::ok(); }

  Result<void> close() override {
    if (view_) view_->close();
    return core::ok();
  }

 private:
  Connection& connection() { return view_ ? view_->connection() : *plain_; }

  const std::span<PlannedTable> plan_;
  std::optional<ReadView> view_;
  Connection* const plain_ = nullptr;
};

}  // namespace

// Another character set may not survive the conversion.
bool has_ordered_key(const Table& table) {
  if (table.unique_keys.empty() || table.unique_keys.front().name != "PRIMARY" || table.unique_keys.front().is_partial)
    return false;
  return std::ranges::all_of(table.key, [&table](auto& name) {
    const auto& column = *table.find(name);
    if (column.data_type.ends_with("char"))
      return column.length <= 255 && (column.charset.starts_with("utf8") || column.charset == "latin1");
    return column.family == Family::integer || column.family == Family::decimal ||
           (column.data_type.ends_with("binary") && column.length <= 255);
  });
}

/// Up to the engine, which AUTO_INCREMENT follows.
Result<std::string> read_create_statement(Connection& connection, const std::string& table) {
  FLEXI_TRY(const auto rows, connection.query("SHOW CREATE TABLE " + quoted_name(table), kSnapshotSilence));
  const auto& sql = rows.at(0).at(1);
  return sql.substr(0, sql.find(' ', sql.find("\n) ") + 3));
}

std::unique_ptr<tables::RangeReader> make_view_reader(std::span<PlannedTable> plan, ReadView view) {
  return std::make_unique<SnapshotReader>(plan, std::move(view));
}

std::unique_ptr<tables::RangeReader> make_plain_reader(std::span<PlannedTable> plan, Connection& connection) {
  return std::make_unique<SnapshotReader>(plan, connection);
}

}  // namespace flexi::connectors::mysql::changes
