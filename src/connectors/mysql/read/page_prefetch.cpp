// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/page_prefetch.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <stop_token>

#include "connectors/mysql/read/scanner.hpp"
#include "core/scan_request.hpp"

namespace flexi::connectors::mysql {

namespace {

/// Fewer are read sooner than further sessions are opened.
constexpr std::uint64_t kMinPrefetchedRows = 10'000;

/// The server needs the row itself for these expressions. One column alone might be that of the index.
std::string select_from_rows(const Table& table) {
  constexpr std::size_t kColumns = 2;
  std::string list = "count(*)";
  for (std::size_t count = 0; const auto& column : table.columns) {
    if (count == kColumns || std::ranges::count(table.key, column.name) > 0) continue;
    list += ", max(length(" + quoted_name(column.name) + "))";
    ++count;
  }
  return "SELECT " + list + " FROM " + quoted_name(table.name);
}

bool looks_up_many_rows(Connection& connection, const std::string& query) {
  const std::string explain[] = {"EXPLAIN FORMAT=TRADITIONAL " + query};
  std::vector<drivers::mysql::Answer> answers;
  if (!connection.query_all(explain, answers) || answers.at(0).rows.empty()) return false;
  const auto field = [&plan = answers.front()](const std::string& name) {
    const auto column = std::ranges::find(plan.columns, name, &drivers::mysql::ResultColumn::name);
    const auto index = static_cast<std::size_t>(column - plan.columns.begin());
    return column == plan.columns.end() ? std::string() : plan.rows.front()[index];
  };
  const auto index = field("key");
  const auto rows = std::strtoull(field("rows").c_str(), nullptr, 10);
  return !index.empty() && index != "PRIMARY" && rows >= kMinPrefetchedRows;
}

void prefetch_pages(const std::stop_token& stop, const Address& address, const std::string& query) {
  const auto connection = open_read_session(address, [&stop] { return stop.stop_requested(); });
  if (!connection || !connection.value()->execute("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED")) return;
  connection.value()->disable_lock_checks();
  (void)connection.value()->execute(query, Scanner::kSilence);
}

}  // namespace

PagePrefetch::PagePrefetch(Connection& reader, const Address& address, const Table& table, const std::string& condition,
                           std::size_t sessions) {
  if (sessions == 0 || condition == core::kAllRows || table.storage_engine != "InnoDB") return;
  if (table.key.empty() || table.estimated_rows < kMinPrefetchedRows) return;
  const auto query = select_from_rows(table) + " WHERE " + condition;
  if (!looks_up_many_rows(reader, query)) return;
  // The index has the key too, so a session fetches only its own share of the rows.
  const auto share = " AND crc32(" + quoted_name(table.key.back()) + ") % " + std::to_string(sessions) + " = ";
  for (std::size_t i = 0; i < sessions; ++i)
    threads_.emplace_back(prefetch_pages, address, query + share + std::to_string(i));
}

PagePrefetch::~PagePrefetch() {
  for (auto& thread : threads_) thread.request_stop();
}

}  // namespace flexi::connectors::mysql
