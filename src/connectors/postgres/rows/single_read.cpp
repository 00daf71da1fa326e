// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/single_read.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

Result<tables::SingleRead> begin_single_read(RowScanner& scanner) {
  FLEXI_TRY(scanner.begin());
  const auto order = scanner.key_order();
  auto identity = order.empty() ? "" : std::to_string(scanner.table().oid) + " " + RowScanner::list(order);
  for (const auto& name : scanner.schema().key) identity += " " + scanner.schema().find(name)->native_type;
  FLEXI_TRY(const auto statistics, scanner.run("SELECT greatest(max(reltuples), 0)::bigint FROM pg_class WHERE oid = " +
                                               std::to_string(scanner.table().oid)));
  const std::uint64_t estimate = std::stoull(std::string(statistics.text(0, 0)));
  return tables::SingleRead{.order = order, .identity = identity, .estimated_rows = estimate};
}

}  // namespace

Result<void> read_once(RowScanner& scanner, core::Intake& intake) {
  return tables::read_all(scanner, intake, scanner.address().name, [&scanner] { return begin_single_read(scanner); });
}

}  // namespace flexi::connectors::postgres
