// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/table_addresses.hpp"

#include <algorithm>
#include <filesystem>
#include <map>

#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/query_text.hpp"
#include "apps/flows/endpoints.hpp"
#include "connectors/file/file_names.hpp"
#include "formats/file_format.hpp"
#include "runtime/config/references.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::apps {

using core::Result;

using drivers::Endpoint;

namespace {

/// Without a host, its path is a file or a driver.
bool names_table_by_option(const Endpoint& database) {
  return connector_of(database)->addressing.default_ports.empty();
}

/// Keeps its references, unless one of them holds the options.
Result<std::string> editable_address(const std::string& url) {
  if (runtime::find_outside_references(url, "?") < url.size()) return url;
  FLEXI_TRY(const auto expanded, runtime::expand_address(url));
  return !expanded.contains('?') ? url : expanded;
}

Result<std::vector<SourceTable>> tables_of_files(const Endpoint& from, const std::string& pattern) {
  if (runtime::parse_switch(from.option("follow")).value_or(false))
    return from.wrong("followed files need one table: add --table NAME");
  const auto files = connectors::file::list_files(pattern);
  if (!files) return from.wrong(files.error().message);
  if (files.value().empty()) return from.wrong("the folder has no files (to read those of its subfolders, add /*/*)");
  std::vector<std::string> paths;
  for (const auto& file : files.value()) paths.push_back(file.path);
  const auto tables = table_of_each_file(paths);
  std::vector<SourceTable> parts;
  std::map<std::string, std::string> path_of_table;
  for (const auto& file : files.value()) {
    const auto& table = tables[parts.size()];
    const auto [earlier, is_new] = path_of_table.emplace(runtime::in_lower_case(table), file.path);
    if (!is_new)
      return core::invalid_argument(earlier->second + " and " + file.path + " would both be the table " + table +
                                    ": rename one, or load all files into one table with --table");
    auto url = "file:" + runtime::percent_encode_only(file.path, "%?{");
    for (const auto& [name, value] : from.options) runtime::append_parameter(url, name, value);
    parts.push_back({.url = url, .table = table});
  }
  return parts;
}

Result<void> apply_to_destination(std::string& url, const services::broker::JobOptions& job) {
  if (!job.table.empty()) {
    FLEXI_TRY(url, with_table(url, job.table));
  }
  if (job.create) {
    FLEXI_TRY(url, with_option(url, "create", "yes"));
  }
  if (!job.upsert.empty()) {
    FLEXI_TRY(url, with_option(url, "upsert", job.upsert));
  }
  return core::ok();
}

}  // namespace

std::string table_in_address(const Endpoint& database) {
  if (names_table_by_option(database)) return database.option("table");
  const auto slash = database.path.find('/');
  return slash == std::string::npos ? "" : database.path.substr(slash + 1);
}

/// A dot would name a schema.
std::string table_of_file(const std::string& path) {
  auto name = std::filesystem::path(formats::without_compression_extension(path)).stem().string();
  std::ranges::replace(name, '.', '_');
  return name;
}

std::vector<std::string> table_of_each_file(const std::vector<std::string>& paths) {
  std::vector<std::string> names;
  for (const auto& path : paths) names.push_back(table_of_file(path));
  if (names.size() < 2 || std::ranges::count(names, "snapshot") < std::ssize(names)) return names;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto folder = std::filesystem::path(paths[i]).parent_path().filename().string();
    if (!folder.empty()) names[i] = folder;
    std::ranges::replace(names[i], '.', '_');
  }
  return names;
}

bool is_database(const std::string& url) {
  const auto endpoint = Endpoint::parse(url);
  const auto* connector = endpoint ? connector_of(endpoint.value()) : nullptr;
  return connector && connector->open_database;
}

bool lacks_table(const std::string& url) {
  if (!is_database(url)) return false;
  const auto database = Endpoint::parse(url).value();
  return table_in_address(database).empty() && database.option("query").empty() && database.option("changes").empty() &&
         !applies_changes({.url = url});
}

Result<std::string> with_replaced_option(const std::string& url, const std::string& name, const std::string& value) {
  FLEXI_TRY(const auto editable, editable_address(url));
  return runtime::with_parameter(editable, name, value);
}

Result<std::string> with_option(const std::string& url, const std::string& name, const std::string& value) {
  FLEXI_TRY(const auto endpoint, Endpoint::parse(url));
  if (endpoint.option(name) == value) return url;
  if (!endpoint.option(name).empty())
    return endpoint.wrong("already has the option " + name + ": remove either that or --" + name);
  return with_replaced_option(url, name, value);
}

Result<std::string> with_table(const std::string& url, const std::string& table) {
  FLEXI_TRY(const auto database, Endpoint::parse(url));
  if (names_table_by_option(database)) return with_option(url, "table", table);
  const auto named = table_in_address(database);
  if (named == table) return url;
  if (!named.empty()) return database.wrong("already names a table: remove either that or --table");
  if (database.path.empty()) return database.wrong("names no database: write " + database.scheme + "://host/database");
  FLEXI_TRY(auto editable, editable_address(url));
  const auto end = std::min(runtime::find_outside_references(editable, "?"), editable.size());
  return editable.insert(end, (database.path.ends_with('/') ? "" : "/") + runtime::percent_encode(table));
}

Result<std::string> with_schema(const std::string& url, const std::string& schema) {
  FLEXI_TRY(const auto database, Endpoint::parse(url));
  if (database.option("schema") != "public") return with_option(url, "schema", schema);
  return with_replaced_option(url, "schema", schema);
}

Result<void> apply_table_options(services::broker::CustomActionOptions& action) {
  const auto& job = action.job;
  FLEXI_TRY(const auto query, query_of(job));
  const bool reads_database = std::ranges::any_of(action.from, is_database, &runtime::NamedAddress::url);
  const bool writes_database = std::ranges::any_of(action.to, is_database, &runtime::NamedAddress::url);
  if (!query.empty() && !reads_database) return core::invalid_argument("--query needs a database as the source");
  if ((job.create || !job.upsert.empty()) && !writes_database)
    return core::invalid_argument("--create and --upsert need a database as a destination");
  if (!job.table.empty() && !writes_database && (!reads_database || !query.empty()))
    return core::invalid_argument("--table needs a database as a destination, or as a source without --query");
  for (auto& entry : action.to) {
    FLEXI_TRY(is_database(entry.url) ? apply_to_destination(entry.url, job) : core::ok());
  }
  for (auto& entry : action.from) {
    if (!is_database(entry.url)) continue;
    if (!query.empty()) {
      FLEXI_TRY(entry.url, with_option(entry.url, "query", query));
    } else if (!job.table.empty() && (!writes_database || lacks_table(entry.url))) {
      FLEXI_TRY(entry.url, with_table(entry.url, job.table));
    }
  }
  return core::ok();
}

bool reads_several_files(const std::string& url) {
  const auto path = file_path_of(url);
  return path && connectors::file::names_several(*path);
}

Result<std::vector<SourceTable>> tables_of_source(const std::string& url) {
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  const auto path = file_path_of(url);
  if (reads_several_files(url)) return tables_of_files(from, *path);
  const services::broker::CustomActionOptions reading{.from = {{.url = url}}};
  std::string table;
  if (path) table = table_of_file(*path);
  else if (is_database(url) && !carries_changes(reading)) table = table_in_address(from);
  if (table.empty()) return std::vector<SourceTable>();
  return std::vector{SourceTable{.url = url, .table = table}};
}

}  // namespace flexi::apps
