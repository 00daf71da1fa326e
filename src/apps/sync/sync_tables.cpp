// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cctype>
#include <map>

#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/flows/sql_tables.hpp"
#include "apps/sync/sync_outputs.hpp"
#include "connectors/adbc/warehouse.hpp"
#include "connectors/file/file_names.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/text_file.hpp"
#include "tables/database.hpp"
#include "tables/sync/merge_dialect.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;

namespace {

bool is_default_schema(const std::string& schema) { return schema.empty() || schema == "public" || schema == "main"; }

Result<std::string> identity_of_database(Endpoint endpoint) {
  std::erase_if(endpoint.options, [](auto& option) { return option.first == "query"; });
  FLEXI_TRY(const auto database, connector_of(endpoint)->open_database(endpoint));
  return database->identity();
}

/// A SQL destination is asked on the connection that will write it, because its role may allow only one.
Result<std::string> identity_of_destination(const Endpoint& to) {
  if (to.scheme == "adbc") return identity_of_database(to);
  const auto table = open_sql_table(to);
  if (!table) return identity_of_database(to);
  auto& store = table.value()->table_store();
  FLEXI_TRY(store.connect({}));
  FLEXI_TRY(auto identity, store.replacing()->merge_dialect().server_database());
  FLEXI_TRY(store.release());
  return identity;
}

Result<bool> is_same_database(const SourceParts& source, const Endpoint& to) {
  const auto& source_url = source.parts.front().url;
  FLEXI_TRY(const auto from, Endpoint::parse(source_url));
  if (connector_of(from) != connector_of(to)) return false;
  const auto real_path = [](const Endpoint& file) {
    return connectors::file::real_path(runtime::expand_home(file.path));
  };
  if (connector_of(to)->addressing.path_is_file) return real_path(from) == real_path(to);
  if (database_of(from) == database_of(to)) return true;
  // Unlike these errors, those of a probe tell a mistake from an outage.
  const auto own = identity_of_destination(to);
  if (!own) {
    FLEXI_TRY(const auto probed, connector_of(to)->destination(to));
    FLEXI_TRY(probed->probe());
    return own.error();
  }
  const auto other = source.database ? source.database->identity() : identity_of_database(from);
  if (other) return own.value() == other.value();
  FLEXI_TRY(const auto opened, open_source(source_url));
  FLEXI_TRY(opened.source->probe());
  return other.error();
}

/// In lower case, without a default schema.
std::string qualified_table(const std::string& url) {
  const auto endpoint = Endpoint::parse(url).value();
  const auto name = runtime::in_lower_case(table_in_address(endpoint));
  const auto dot = name.find('.');
  const auto schema = dot == name.npos ? runtime::in_lower_case(endpoint.option("schema")) : name.substr(0, dot);
  return (is_default_schema(schema) ? "" : schema + ".") + name.substr(dot + 1);
}

/// Whether the name follows FROM or JOIN, or a comma within a FROM clause.
bool query_reads(const std::string& query, const std::string& table) {
  std::string word, previous;
  bool is_in_from = false;
  for (const char c : runtime::in_lower_case(query) + " ") {
    if (c == '"' || c == '`') continue;
    if (std::isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' || (c & 0x80) != 0) {
      word += c;
      continue;
    }
    const bool is_named = word == table || word == "public." + table || word == "main." + table;
    if (is_named && (previous == "from" || previous == "join" || (previous == "," && is_in_from))) return true;
    if (word == "from" || word == "select" || word == "where" || word == "by") is_in_from = word == "from";
    if (!word.empty()) previous = word;
    if (c == ',') previous = ",";
    word.clear();
  }
  return false;
}

Result<void> refuse_own_source(const SourceParts& source, const tables::Names& urls) {
  FLEXI_TRY(const bool is_same, is_same_database(source, Endpoint::parse(urls.front()).value()));
  for (std::size_t i = 0; is_same && i < urls.size(); ++i) {
    const auto table = qualified_table(urls[i]);
    const auto query = Endpoint::parse(source.parts[i].url).value().option("query");
    if (query.empty() ? qualified_table(source.parts[i].url) == table : query_reads(query, table))
      return core::invalid_argument("the table " + table + " would be its own source: name another table or --schema");
  }
  return core::ok();
}

Result<std::string> address_of_table(std::string url, const std::string& name, const std::string& cast) {
  FLEXI_TRY(const auto to, Endpoint::parse(url));
  if (lacks_table(url)) {
    // The source's schema gives way to one that the user has chosen.
    FLEXI_TRY(url, with_table(url, is_default_schema(to.option("schema")) ? name : name.substr(name.find('.') + 1)));
  }
  FLEXI_TRY(url, cast.empty() ? url : with_option(url, "cast", cast));
  // The source has made its unquoted empty cells null.
  FLEXI_TRY(url, to.option("empty").empty() ? with_option(url, "empty", "text") : url);
  return to.option("create").empty() ? with_option(url, "create", "yes") : url;
}

}  // namespace

Result<bool> may_share_file(const SourceParts& source, const std::string& to) {
  FLEXI_TRY(const auto destination, Endpoint::parse(to));
  if (!connector_of(destination)->addressing.path_is_file) return false;
  if (source.parts.front().url.starts_with("adbc:")) return true;  // only its driver knows which file it opens
  return is_same_database(source, destination);
}

Result<void> leave_out_own_schema(SourceParts& source, const std::string& url) {
  FLEXI_TRY(const auto to, Endpoint::parse(url));
  const auto is_in_it = [schema = to.option("schema")](const SourcePart& part) { return part.schema.schema == schema; };
  if (std::ranges::none_of(source.parts, is_in_it) || std::ranges::all_of(source.parts, is_in_it)) return core::ok();
  FLEXI_TRY(const auto table, address_of_table(url, source.parts.front().input.name, ""));
  FLEXI_TRY(const bool is_same, is_same_database(source, Endpoint::parse(table).value()));
  if (is_same) std::erase_if(source.parts, is_in_it);
  return core::ok();
}

Result<std::unique_ptr<tables::TableSink>> open_sync_tables(const std::string& url, const SourceParts& source,
                                                            const std::vector<std::string>& casts,
                                                            tables::TriggerMode triggers) {
  FLEXI_TRY(const auto to, Endpoint::parse(url));
  for (const auto* option : {"upsert", "apply", "payload", "id"})
    if (!to.option(option).empty() && to.option(option) != "none")
      return to.wrong(std::string("sync takes no option ") + option + " (to choose the key, use --key)");
  FLEXI_TRY(const auto sample_url, lacks_table(url) ? with_table(url, source.parts.front().input.name) : url);
  const auto sample = check_destination(sample_url);
  if (sample && !dynamic_cast<tables::ReplaceableTable*>(sample.value().get())) return to.wrong(kSyncDestinations);
  tables::Names urls;
  std::map<std::string, std::string> source_of_table;
  for (const auto& part : source.parts) {
    FLEXI_TRY(const auto own, address_of_table(url, part.input.name, casts[urls.size()]));
    const auto [earlier, is_new] = source_of_table.emplace(qualified_table(own), part.input.name);
    if (!is_new)
      return core::invalid_argument(earlier->second + " and " + part.input.name + " would both be the table " +
                                    earlier->first + ": choose one with --include or --exclude");
    urls.push_back(own);
  }
  FLEXI_TRY(refuse_own_source(source, urls));
  if (to.scheme == "adbc") return connectors::adbc::open_warehouse(urls);
  return open_sql_sink(urls, triggers);
}

}  // namespace flexi::apps
