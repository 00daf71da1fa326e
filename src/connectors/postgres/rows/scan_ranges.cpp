// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/scan_ranges.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::minutes kRangesTimeout{30};

/// The pages of the largest partition, and the bytes of all. A policy, or a privilege on only some columns, keeps a
/// query from selecting by ctid.
constexpr const char* kSelectDivisibleSize = R"(
SELECT max(pg_relation_size(oid)) / current_setting('block_size')::int, sum(pg_table_size(oid))::bigint FROM pg_class
WHERE oid IN (SELECT $1::text::regclass UNION SELECT relid FROM pg_partition_tree($1::text::regclass))
HAVING bool_and(relkind = 'p' OR (relkind = 'r' AND NOT relhassubclass)) AND NOT row_security_active($1::text)
  AND has_table_privilege($1::text, 'SELECT'))";

/// In JSON, which escapes the quotes in names and conditions, so that these cannot be taken for its keys.
struct QueryPlan {
  std::string text;

  static Result<QueryPlan> of(pg::BlockingConnection& connection, const std::string& query) {
    FLEXI_TRY(const auto plan, connection.run("EXPLAIN (FORMAT JSON) " + query, kRangesTimeout));
    return QueryPlan{std::string(plan.text(0, 0))};
  }

  bool has_node(const std::string& type) const { return text.find(R"("Node Type": ")" + type + '"') != text.npos; }
  bool uses_index() const { return text.find(R"("Index Name": )") != text.npos; }

  std::int64_t estimated_rows() const {
    constexpr std::string_view kLabel = R"("Plan Rows": )";
    const auto first = text.find(kLabel);
    return first == text.npos ? 0 : std::strtoll(&text[first + kLabel.size()], nullptr, 10);
  }
};

/// The ranges are equally wide. Whatever their bounds, each of the cursor's rows is in exactly one.
Result<std::vector<std::string>> value_ranges(pg::BlockingConnection& connection, const TableAddress& address,
                                              const tables::CursorBound& cursor, std::int64_t count) {
  const auto& value = cursor.value;
  const auto ends = "SELECT min(" + value + "), max(" + value + ") FROM " + address.table + " WHERE " + value +
                    " >= " + cursor.lowest;
  FLEXI_TRY(const auto plan, QueryPlan::of(connection, ends));
  std::vector<std::string> conditions;
  if (!plan.has_node("Limit")) return conditions;  // the index has no order, so that query would read all those rows
  const auto parts = std::to_string(count);
  FLEXI_TRY(const auto bounds, connection.run("SELECT DISTINCT low + (high - low) / " + parts + " * part FROM (" +
                                                  ends + ") AS ends(low, high), generate_series(1, " + parts +
                                                  " - 1) AS part WHERE low < high ORDER BY 1",
                                              kRangesTimeout));
  if (bounds.size() == 0) return conditions;
  conditions.push_back(value + " >= " + cursor.lowest);
  for (int row = 0; row < bounds.size(); ++row) {
    const auto bound = quoted_literal(bounds.text(row, 0));
    conditions.back() += " AND " + value + " < " + bound;
    conditions.push_back(value + " >= " + bound);
  }
  conditions.push_back(value + " IS NULL");
  return conditions;
}

}  // namespace

Result<std::vector<std::string>> page_ranges(pg::BlockingConnection& connection, const TableAddress& address) {
  constexpr int kFirstVersionWithRangeScans = 14;
  constexpr std::int64_t kRangeBytes = 8 << 20, kMaxRanges = 4'096;
  std::vector<std::string> conditions;
  if (connection.major_version() < kFirstVersionWithRangeScans) return conditions;
  FLEXI_TRY(const auto size, connection.ask(kSelectDivisibleSize, {pg::text(address.table)}, kRangesTimeout));
  if (size.size() == 0) return conditions;
  const auto pages = size.integer(0, 0);
  const auto count = std::min({size.integer(0, 1) / kRangeBytes, kMaxRanges, pages});
  const auto start_of = [&](std::int64_t range) { return "'(" + std::to_string(pages * range / count) + ",0)'"; };
  for (std::int64_t range = 0; count > 1 && range < count; ++range) {
    auto& condition = conditions.emplace_back("t.ctid >= " + start_of(range));
    if (range + 1 < count) condition += " AND t.ctid < " + start_of(range + 1);
  }
  return conditions;
}

Result<std::vector<std::string>> cursor_ranges(pg::BlockingConnection& connection, const TableAddress& address,
                                               const tables::CursorBound& cursor) {
  constexpr std::int64_t kRangeRows = 6'000, kMinRanges = 3, kMaxRanges = 256;
  FLEXI_TRY(const auto plan,
            QueryPlan::of(connection, "SELECT * FROM " + address.table + " WHERE " + cursor.condition()));
  if (!plan.uses_index()) return page_ranges(connection, address);
  const auto count = std::min(plan.estimated_rows() / kRangeRows, kMaxRanges);
  // A partition that needs a scan would get one for each range.
  if (count < kMinRanges || plan.has_node("Seq Scan")) return std::vector<std::string>();
  return value_ranges(connection, address, cursor, count);
}

}  // namespace flexi::connectors::postgres
