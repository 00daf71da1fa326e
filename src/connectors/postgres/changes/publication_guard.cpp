// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/publication_guard.hpp"

#include <condition_variable>
#include <mutex>

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kGuardInterval{1};

constexpr const char* kSelectOwnedPublication = R"(
SELECT to_jsonb(p) ->> 'pubgencols' = 'n', prrelid::bigint, prrelid::regclass::text
FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid WHERE pubname = $1::text AND pg_has_role(pubowner, 'USAGE'))";

constexpr const char* kSelectUnpublishedGenerated = R"(
SELECT FROM pg_publication, pg_class c JOIN pg_attribute ON attrelid = c.oid
WHERE pubname = $1::text AND pubgencols = 'n' AND c.oid IN (SELECT $2::oid UNION SELECT relid FROM pg_partition_tree($2::oid)) AND attgenerated = 's'
AND (relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisreplident AND attnum = ANY(indkey))))";

std::string publish_generated(const std::string& publication) {
  return "ALTER PUBLICATION " + pg::quoted_name(publication) + " SET (publish_generated_columns = stored)";
}

Result<void> unpublish(Catalog& catalog, const std::string& publication, std::uint32_t oid, std::string_view table) {
  FLEXI_TRY(catalog.ask("BEGIN ISOLATION LEVEL READ COMMITTED"));
  FLEXI_TRY(catalog.ask("SET LOCAL lock_timeout = '5s'"));
  FLEXI_TRY(catalog.ask("ALTER PUBLICATION " + pg::quoted_name(publication) + " DROP TABLE ONLY " +
                        std::string(table)));
  // The statement may have waited for the migration's next step, which added a key.
  FLEXI_TRY(const auto problems, catalog.unpublishable({oid}));
  FLEXI_TRY(catalog.ask(problems.empty() ? "ROLLBACK" : "COMMIT"));
  return core::ok();
}

/// @return false: a stop is requested
bool wait_for_next_check(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(lock, stop, kGuardInterval, [&stop] { return stop.stop_requested(); });
}

}  // namespace

Result<void> repair_publication(Catalog& catalog, const std::string& publication) {
  FLEXI_TRY(const auto rows, catalog.ask(kSelectOwnedPublication, {pg::text(publication)}));
  if (rows.size() == 0) return core::ok();
  if (rows.integer(0, 0) != 0) {
    FLEXI_TRY(catalog.ask(publish_generated(publication)));
  }
  std::vector<std::uint32_t> tables;
  for (int row = 0; row < rows.size(); ++row) tables.push_back(static_cast<std::uint32_t>(rows.integer(row, 1)));
  FLEXI_TRY(const auto problems, catalog.unpublishable(tables));
  for (int row = 0; row < rows.size(); ++row) {
    const auto oid = tables[static_cast<std::size_t>(row)];
    FLEXI_TRY(problems.contains(oid) ? unpublish(catalog, publication, oid, rows.text(row, 2)) : core::ok());
  }
  return core::ok();
}

Result<std::string> generated_columns_statement(Catalog& catalog, const std::string& publication,
                                                std::span<const CapturedTable> tables) {
  if (catalog.major_version() < 18) return std::string();
  for (const auto& table : tables) {
    FLEXI_TRY(const auto columns,
              catalog.ask(kSelectUnpublishedGenerated, {pg::text(publication), pg::number(table.oid)}));
    if (columns.size() > 0) return publish_generated(publication);
  }
  return std::string();
}

std::jthread guard_publication(TableAddress address, std::string publication) {
  return std::jthread([address = std::move(address),
                       publication = std::move(publication)](const std::stop_token& stop) {
    // After a failure it connects again. The source reports an outage or an unpublishable table through its own checks.
    while (wait_for_next_check(stop)) {
      auto catalog = Catalog::open(address, [&stop] { return stop.stop_requested(); });
      while (catalog && repair_publication(catalog.value(), publication) && wait_for_next_check(stop)) continue;
    }
  });
}

}  // namespace flexi::connectors::postgres
