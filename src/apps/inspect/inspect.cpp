// SPDX-License-Identifier: Apache-2.0
#include "apps/inspect/inspect.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <utility>

#include "apps/flows/addresses/file_tables.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "apps/inspect/row_sample.hpp"
#include "runtime/async/wait_observer.hpp"
#include "runtime/url/query.hpp"
#include "tables/catalog.hpp"
#include "tables/described_rows.hpp"

namespace flexi::apps {

using core::Result;

namespace {

constexpr std::size_t kMaxFilesAsTables = 100;
/// From the first row on. An API may have small and slow pages.
constexpr std::chrono::seconds kRemoteSampleTime{3};

std::string pattern_list(std::string list, const std::vector<std::string>& patterns) {
  for (const auto& pattern : patterns) list += (list.empty() ? "" : ",") + pattern;
  return list;
}

std::string inspected_name(const tables::Schema& table) { return tables::display_name(table.schema, table.table); }

/// Parts are named by their time or number, or are in folders such as year=2026.
bool are_parts_of_one_table(const std::vector<SourceTable>& files) {
  const auto is_part = [](const SourceTable& file) {
    const auto folder = std::filesystem::path(file_path_of(file.url).value_or("")).parent_path().filename().string();
    const bool is_numbered = file.table.find_first_not_of("0123456789") >= 4 || file.table.starts_with("part-");
    return is_numbered || folder.contains('=');
  };
  return files.size() > kMaxFilesAsTables || std::ranges::all_of(files, is_part);
}

/// SQLite's source surveys the whole result before it passes on the first row.
std::string with_limited_query(const std::string& url, const drivers::Endpoint& from) {
  auto query = from.option("query");
  if (from.scheme != "sqlite" || query.empty()) return url;
  query.erase(query.find_last_not_of("; \t\r\n") + 1);
  const auto limit = std::to_string(kInspectedRows + 1);
  return runtime::with_parameter(url, "query", "SELECT * FROM (" + query + "\n) LIMIT " + limit);
}

void declare_columns_without_rows(const std::string& url, RowSample& sample) {
  const auto opened = open_source(url);
  auto* described = opened ? dynamic_cast<tables::DescribedRows*>(opened.value().source.get()) : nullptr;
  if (!described) return;
  if (const auto schema = described->describe_rows()) sample.declare(schema.value());
}

void add_table_size(InspectedTable& table, const tables::TableSize& size) {
  table.bytes = size.bytes;
  if (table.count == InspectedTable::Count::exact || size.rows == 0 || size.rows < table.rows) return;
  table.rows = size.rows;
  table.count = size.is_exact ? InspectedTable::Count::exact : InspectedTable::Count::estimate;
}

class Inspection {
 public:
  Inspection(const InspectRequest& request, const InspectObserver& observer, std::string url, drivers::Endpoint from)
      : request_(request), observer_(observer), url_(std::move(url)), from_(std::move(from)) {}

  Result<void> run() const {
    if (is_database(url_) && from_.option("query").empty()) return inspect_database();
    FLEXI_TRY(open_source(url_));
    if (connector_of(from_)->reads_pipe(from_)) return from_.wrong("a pipe cannot be inspected: save it to a file");
    const auto parts = tables_of_source(url_);
    const bool has_patterns = !request_.include.empty() || !request_.exclude.empty();
    const bool has_tables = parts && !parts.value().empty();
    if (const auto files = tables_in_files({.url = url_}); files && !files.value().empty())
      if (has_patterns || may_hold_tables(url_) || !are_parts_of_one_table(files.value()))
        return inspect_files(files.value());
    if (has_patterns) return from_.wrong("is read as one table, so --include and --exclude do not apply");
    auto name = is_database(url_) ? "query" : from_.name;
    if (has_tables && !reads_several_files(url_)) name = parts.value().front().table;
    FLEXI_TRY(auto table, sample_source(with_limited_query(url_, from_), name));
    observer_.on_table(std::move(table));
    return core::ok();
  }

 private:
  Result<void> check_cancellation(const std::string& table) const {
    if (observer_.is_cancelled()) return core::unavailable("stopped while reading " + table);
    return core::ok();
  }

  tables::Selection selection() const {
    const auto included = pattern_list(from_.option("changes"), request_.include);
    return {included.empty() ? "*" : included, pattern_list(from_.option("exclude"), request_.exclude)};
  }

  Result<std::vector<tables::Schema>> select(const tables::Catalog& catalog) const {
    const auto wanted = selection();
    if (const auto found = catalog.require(wanted.included()); !found)
      return core::not_found(from_.name + ": " + found.error().message);
    return catalog.select(wanted);
  }

  Result<void> inspect_database() const {
    FLEXI_TRY(const auto database, connector_of(from_)->open_database(from_));
    FLEXI_TRY(const auto catalog, tables::Catalog::read(*database, selection()));
    FLEXI_TRY(const auto schemas, database->names_table() ? catalog.tables() : select(catalog));
    if (database->names_table() && schemas.empty()) return from_.wrong("there is no such table or collection");
    FLEXI_TRY(database->assign_inherited_rows(schemas));
    for (const auto& schema : schemas) {
      auto table = sample_table(*database, schema);
      FLEXI_TRY(check_cancellation(table.name));
      observer_.on_table(std::move(table));
    }
    return core::ok();
  }

  InspectedTable sample_table(tables::Database& database, const tables::Schema& schema) const {
    RowSample sample(request_.shown_rows);
    sample.declare(schema);
    const auto read = database.read_first(schema, kInspectedRows + 1, [&](std::string_view row) {
      sample.add(row);
      return !sample.is_full() && !observer_.is_cancelled();
    });
    auto table = sample.describe(inspected_name(schema));
    if (!read) table.error = read.error().message;
    else if (!sample.is_full()) table.count = InspectedTable::Count::exact;
    if (observer_.is_cancelled()) return table;
    // Without statistics, the sample's count is still true.
    if (const auto size = database.size_of(schema)) add_table_size(table, size.value());
    return table;
  }

  Result<void> inspect_files(const std::vector<SourceTable>& files) const {
    std::vector<tables::Schema> all;
    for (const auto& file : files) all.push_back({.table = file.table});
    FLEXI_TRY(const auto selected, select(tables::Catalog(std::move(all))));
    for (const auto& each : selected) {
      auto table = sample_source(std::ranges::find(files, each.table, &SourceTable::table)->url, each.table);
      FLEXI_TRY(check_cancellation(each.table));
      if (table) observer_.on_table(std::move(table).value());
      else observer_.on_table({.name = each.table, .error = table.error().message});
    }
    return core::ok();
  }

  Result<InspectedTable> sample_source(const std::string& url, const std::string& name) const {
    using Clock = std::chrono::steady_clock;
    const bool is_query = is_database(url), is_remote = !is_query && !file_path_of(url);
    RowSample sample(request_.shown_rows);
    auto deadline = Clock::time_point::max();
    std::atomic<bool> has_enough = false;
    std::uint64_t total = 0;
    const auto visit = [&](const core::Record& record, const core::Origin& origin) -> Result<void> {
      if (is_remote && sample.is_empty()) deadline = Clock::now() + kRemoteSampleTime;
      sample.add(record.value_bytes(), origin);
      has_enough = sample.is_full() || Clock::now() > deadline;
      return core::ok();
    };
    const auto read =
        read_source({.url = url}, {.visit = visit,
                                   .limit = kInspectedRows + 1,
                                   .diagnostics = observer_.diagnostics,
                                   .stopping = [&] { return has_enough || observer_.is_cancelled(); },
                                   .on_total = [&total](std::uint64_t reported) { total = reported; }});
    FLEXI_TRY(check_cancellation(name));
    if (!read && sample.is_empty()) return read.error();
    if (sample.is_empty()) declare_columns_without_rows(url, sample);
    auto table = sample.describe(name);
    if (!is_query) table.bytes = total;  // a query reports its progress in rows
    if (has_enough) return table;
    if (read) table.count = InspectedTable::Count::exact;
    else table.error = read.error().message;
    return table;
  }

  const InspectRequest& request_;
  const InspectObserver& observer_;
  const std::string url_;
  const drivers::Endpoint from_;
};

}  // namespace

Result<void> inspect_source(const InspectRequest& request, const InspectObserver& observer) {
  services::broker::CustomActionOptions action{.from = {{.url = address_of_argument(request.source)}},
                                               .job = request.job};
  const auto& url = action.from.front().url;
  if (!request.job.table.empty() && !is_database(url)) return core::invalid_argument("--table needs a database");
  FLEXI_TRY(apply_table_options(action));
  FLEXI_TRY(auto from, drivers::Endpoint::parse(url));
  const auto report_lock = [&observer](const std::string& lock) {
    observer.diagnostics.report("lock-awaited"_code, lock);
  };
  runtime::WaitObserver waits(observer.is_cancelled, report_lock);
  const runtime::WaitObserver::Scope scope(&waits);
  FLEXI_TRY(const auto detecting, with_table_detection(url));
  return Inspection(request, observer, detecting, std::move(from)).run();
}

}  // namespace flexi::apps
