// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/page_prefetch.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <stop_token>
#include <utility>

#include "core/scan_request.hpp"

namespace flexi::connectors::mysql {

namespace {

/// Fewer are read sooner than further sessions are opened.
constexpr std::uint64_t kMinPrefetchedRows = 2'000;
constexpr std::size_t kBatchRows = 128;
/// With a page for each row, these are 24 MiB. The default buffer pool keeps twice as much of newly read pages.
constexpr std::size_t kWindowBatches = 12;
/// The rows after these keys are not fetched in advance.
constexpr std::size_t kMaxPrefetchedKeyBytes = 16 << 20;

struct PrefetchPlan {
  Address address;
  std::vector<Column> key{};
  std::string select_keys{};  ///< from the index alone, in its order
  std::string select_rows{};  ///< a list of keys follows
};

/// @return the secondary index by which the server expects to find many rows, or nothing
std::string index_for_many_rows(Connection& connection, const std::string& query) {
  const std::string explain[] = {"EXPLAIN FORMAT=TRADITIONAL " + query};
  std::vector<drivers::mysql::Answer> answers;
  if (!connection.query_all(explain, answers) || answers.at(0).rows.empty()) return "";
  const auto field = [&plan = answers.front()](const std::string& name) {
    const auto column = std::ranges::find(plan.columns, name, &drivers::mysql::ResultColumn::name);
    const auto index = static_cast<std::size_t>(column - plan.columns.begin());
    return column == plan.columns.end() ? std::string() : plan.rows.front()[index];
  };
  const auto index = field("key");
  const auto rows = std::strtoull(field("rows").c_str(), nullptr, 10);
  return index != "PRIMARY" && rows >= kMinPrefetchedRows ? index : "";
}

PrefetchPlan plan_prefetch(const Scanner& reader, const std::string& condition, const std::string& index) {
  const auto& table = reader.table();
  const auto key = quoted_names(table.key);
  PrefetchPlan plan{.address = reader.options().address};
  for (const auto& name : table.key) plan.key.push_back(*table.find(name));
  plan.select_keys =
      "SELECT " + key + " FROM " + reader.from() + " FORCE INDEX (" + quoted_name(index) + ") WHERE " + condition;
  plan.select_rows = "SELECT count(*) FROM " + reader.from() + " FORCE INDEX (PRIMARY) WHERE (" + key + ") IN ";
  return plan;
}

void list_keys(Connection& connection, const PrefetchPlan& plan, PrefetchQueue& queue) {
  std::string batch;
  std::size_t rows = 0, bytes = 0;
  const auto add_key = [&](std::span<const Cell> key) {
    batch += batch.empty() ? "(" : ",(";
    for (std::size_t i = 0; i < key.size(); ++i) {
      if (i > 0) batch += ',';
      batch += cell_literal(plan.key.at(i), key[i].value_or(""));
    }
    batch += ')';
    if (++rows % kBatchRows != 0) return true;
    bytes += batch.size();
    queue.push(std::exchange(batch, {}));
    return bytes < kMaxPrefetchedKeyBytes;
  };
  (void)connection.stream(plan.select_keys, add_key, Scanner::kSilence);
}

enum class Task : std::uint8_t { list_and_fetch, fetch };

void prefetch_pages(const std::stop_token& stop, const PrefetchPlan& plan, PrefetchQueue* queue, Task task) {
  const auto opened = open_read_session(plan.address, [&stop] { return stop.stop_requested(); });
  auto* connection = opened ? opened.value().get() : nullptr;
  const bool is_ready = connection && connection->execute("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
  if (is_ready) connection->disable_lock_checks();
  if (task == Task::list_and_fetch) {
    if (is_ready) list_keys(*connection, plan, *queue);
    queue->close();
  }
  if (!is_ready || connection->is_broken()) return;
  while (const auto keys = queue->pop(stop))
    if (!connection->execute(plan.select_rows + "(" + *keys + ")", Scanner::kSilence)) return;
}

}  // namespace

PagePrefetch::PagePrefetch(Scanner& reader, const std::string& condition, std::size_t sessions)
    : queue_(kWindowBatches) {
  const auto& table = reader.table();
  if (sessions == 0 || condition == core::kAllRows || table.storage_engine != "InnoDB") return;
  if (table.estimated_rows < kMinPrefetchedRows || reader.key_order().empty()) return;
  const auto query = "SELECT " + select_list(table.columns) + " FROM " + reader.from() + " WHERE " + condition;
  const auto index = index_for_many_rows(reader.connection(), query);
  if (index.empty()) return;
  const auto plan = plan_prefetch(reader, condition, index);
  for (std::size_t i = 0; i < std::min(sessions, kWindowBatches); ++i)
    threads_.emplace_back(prefetch_pages, plan, &queue_, i == 0 ? Task::list_and_fetch : Task::fetch);
}

PagePrefetch::~PagePrefetch() {
  for (auto& thread : threads_) thread.request_stop();
}

void PagePrefetch::count_row() {
  if (++read_rows_ % kBatchRows == 0) queue_.advance();
}

}  // namespace flexi::connectors::mysql
