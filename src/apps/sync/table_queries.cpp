// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/table_queries.hpp"

#include <algorithm>
#include <utility>

#include "apps/flows/addresses/query_text.hpp"
#include "apps/flows/addresses/table_addresses.hpp"

namespace flexi::apps {

using core::Result;
using services::broker::CustomActionOptions;

namespace {

Result<SourceParts> list_plain_tables(CustomActionOptions action, const tables::Names& queries) {
  auto& job = action.job;
  const auto& configured = job.configured_patterns;
  const bool has_include_flag = configured && job.include != configured->include;
  const auto is_query = [&queries](const std::string& name) { return tables::has_name(queries, name); };
  if (job.include.empty())
    for (const auto& [section, table] : job.tables) job.include.push_back(table.name_or(section));
  const tables::Selection selection(tables::comma_separated(job.include), tables::comma_separated(job.exclude));
  job.include = selection.included();
  job.exclude = selection.excluded();
  std::erase_if(job.include, is_query);
  std::erase_if(job.exclude, is_query);
  if (job.include.empty()) {
    // The flag names only queries, so the job's exclusions may be for its other tables.
    if (has_include_flag) {
      const auto excluded = tables::Selection("*", tables::comma_separated(configured->exclude)).excluded();
      std::erase_if(job.exclude, [&excluded](const std::string& name) { return tables::has_name(excluded, name); });
    }
    const auto unknown = std::ranges::find_if_not(job.exclude, tables::Selection::is_pattern);
    if (unknown != job.exclude.end()) return core::invalid_argument("the job has no table " + *unknown + " to exclude");
    return SourceParts{.selection = tables::Selection(tables::comma_separated(queries), "")};
  }
  FLEXI_TRY(auto source, list_source_parts(action, /*divides_files=*/false, {}));
  std::erase_if(source.parts, [&](const SourcePart& part) { return is_query(part.input.name); });
  return source;
}

Result<SourcePart> part_of_query(CustomActionOptions action, const services::broker::JobTableOptions& table) {
  FLEXI_TRY(const auto query, query_of({.query = table.query, .query_file = table.query_file}));
  auto& url = action.from.front().url;
  FLEXI_TRY(url, with_option(url, "query", query));
  action.job.include = action.job.exclude = {};
  FLEXI_TRY(auto source, list_source_parts(action, /*divides_files=*/false, {}));
  return std::move(source.parts.front());
}

}  // namespace

tables::Names names_of_queries(const services::broker::JobOptions& job) {
  tables::Names names;
  for (const auto& [section, table] : job.tables)
    if (table.has_query()) names.push_back(table.name_or(section));
  return names;
}

Result<SourceParts> list_query_parts(const CustomActionOptions& action) {
  FLEXI_TRY(auto source, list_plain_tables(action, names_of_queries(action.job)));
  const tables::Selection all("*", tables::comma_separated(action.job.exclude));
  for (const auto& [section, table] : action.job.tables) {
    const auto name = table.name_or(section);
    if (!table.has_query() || all.excludes("", name)) continue;
    FLEXI_TRY(auto part, part_of_query(action, table));
    part.input.name = part.input.origin.table = name;
    if (!source.parts.empty()) part.input.origin.job = source.parts.front().input.origin.job;
    source.parts.push_back(std::move(part));
  }
  if (source.parts.empty()) return core::invalid_argument("the job has no table that is not excluded");
  return source;
}

}  // namespace flexi::apps
