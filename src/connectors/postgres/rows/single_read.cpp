// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/single_read.hpp"

#include <chrono>

#include "connectors/postgres/estimated_rows.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// With row_security off, the server refuses a statement that a policy would affect, also through a view. The scanner
/// has just run the same statement, so no privilege is missing.
Result<void> report_row_security(RowScanner& scanner, const core::Diagnostics& diagnostics) {
  constexpr std::chrono::seconds kCheckTimeout{30};
  auto& connection = *scanner.table().connection;
  FLEXI_TRY(scanner.run("SAVEPOINT row_security; SELECT set_config('row_security', 'off', true)"));
  const auto selected = connection.columns_of("SELECT * FROM " + scanner.from() + " AS t LIMIT 0", kCheckTimeout);
  const bool is_affected = !selected && connection.state() == "42501";
  FLEXI_TRY(scanner.run("ROLLBACK TO row_security; RELEASE row_security"));
  if (is_affected) diagnostics.report(hidden_rows_warning(scanner.address()));
  return core::ok();
}

Result<tables::SingleRead> begin_single_read(RowScanner& scanner, const core::Diagnostics& diagnostics) {
  FLEXI_TRY(scanner.begin());
  FLEXI_TRY(report_row_security(scanner, diagnostics));
  const auto order = scanner.key_order();
  auto identity = order.empty() ? "" : std::to_string(scanner.table().oid) + " " + RowScanner::list(order);
  for (const auto& name : scanner.schema().key) identity += " " + scanner.schema().find(name)->native_type;
  FLEXI_TRY(const auto statistics, scanner.run("SELECT " + sum_of_estimated_rows() +
                                               " FROM pg_class WHERE oid = " + std::to_string(scanner.table().oid)));
  const std::uint64_t estimate = std::stoull(std::string(statistics.text(0, 0)));
  return tables::SingleRead{.order = order, .identity = identity, .estimated_rows = estimate};
}

}  // namespace

core::Diagnostic hidden_rows_warning(const TableAddress& address) {
  const auto name = address.table.empty() ? "the query" : address.plain;
  return {"rows-hidden"_code, "row-level security may hide rows of " + name,
          "to read all rows, use a role with BYPASSRLS"};
}

Result<void> read_once(RowScanner& scanner, core::Intake& intake) {
  const auto begin = [&] { return begin_single_read(scanner, intake.diagnostics()); };
  return tables::read_all(scanner, intake, scanner.address().name, begin);
}

}  // namespace flexi::connectors::postgres
