// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/sql_tables.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "runtime/config/references.hpp"
#include "runtime/url/query.hpp"
#include "tables/sync/sql_sink.hpp"

namespace flexi::apps {

namespace {

using OpenedTable = core::Result<std::unique_ptr<tables::ReplaceableTable>>;

OpenedTable as_sql_table(std::unique_ptr<core::Destination> destination) {
  if (!dynamic_cast<tables::ReplaceableTable*>(destination.get())) return core::unimplemented("it has no SQL tables");
  return std::unique_ptr<tables::ReplaceableTable>(dynamic_cast<tables::ReplaceableTable*>(destination.release()));
}

/// The databases that tell spellings apart have the table at the end of their path.
OpenedTable open_spelled_table(const std::string& url, const std::string& spelling) {
  FLEXI_TRY(auto to, drivers::Endpoint::parse(url));
  // The name of an address such as ${DWH} has no options, and would be the same for all tables.
  const bool hides_table = !to.option("table").empty() && runtime::has_references(to.name);
  if (spelling.empty() && !hides_table) return open_sql_table(url);
  std::erase_if(to.options, [](auto& option) { return option.first == "shared"; });
  to.path.replace(to.path.size() - std::min(spelling.size(), to.path.size()), to.path.npos, spelling);
  to.name += " (" + (hides_table ? to.option("table") : spelling) + ")";
  return open_sql_table(to);
}

}  // namespace

OpenedTable open_sql_table(const drivers::Endpoint& to) {
  FLEXI_TRY(auto destination, connector_of(to)->destination(to));
  return as_sql_table(std::move(destination));
}

OpenedTable open_sql_table(const std::string& url) {
  FLEXI_TRY(auto destination, check_destination(url));
  return as_sql_table(std::move(destination));
}

core::Result<std::unique_ptr<tables::TableSink>> open_sql_sink(const std::vector<std::string>& urls,
                                                               tables::TriggerMode triggers) {
  std::vector<tables::OpenTable> tables;
  for (const auto& url : urls) tables.emplace_back(std::bind_front(open_spelled_table, url));
  return tables::make_sql_sink(std::move(tables), triggers);
}

core::Result<tables::TriggerMode> take_trigger_mode(std::string& url) {
  using enum tables::TriggerMode;
  if (!is_database(url)) return checked;
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(url));
  const auto kind = connector_of(to)->schemes.front();
  const auto option = to.option("triggers");
  if (option.empty() || (kind != "postgres" && kind != "mysql" && kind != "sqlite")) return checked;

  FLEXI_TRY(url, with_replaced_option(url, "triggers", "x"));
  constexpr std::string_view kParameter = "triggers=x";
  const auto end = static_cast<std::size_t>(runtime::find_parameter(url, "triggers")->data() - url.data()) + 1;
  const bool is_last = end == url.size();
  url.erase(end - kParameter.size() - (is_last ? 1 : 0), kParameter.size() + 1);  // with one ? or &

  if (option == "auto") return checked;
  if (option == "none") return none;
  if (option == "all") return all;
  if (option == "replica" && kind == "postgres") return replica;
  return to.wrong("option triggers must be auto, none or all, or in PostgreSQL replica");
}

}  // namespace flexi::apps
