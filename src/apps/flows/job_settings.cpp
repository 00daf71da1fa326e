// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/job_settings.hpp"

#include <algorithm>
#include <set>

#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/addresses/query_text.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/sql_tables.hpp"
#include "connectors/adbc/address.hpp"
#include "connectors/file/folder_store.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/url/query.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::apps {

using core::Result;

using drivers::Endpoint;
using services::broker::CustomActionOptions;

namespace {

Result<void> name_missing_tables(CustomActionOptions& action, const std::string& table) {
  for (auto& entry : action.to) {
    if (!lacks_table(entry.url)) continue;
    FLEXI_TRY(entry.url, with_table(entry.url, table));
  }
  return core::ok();
}

Result<void> check_schedule(const CustomActionOptions& action, Buffer buffer) {
  const std::string kind = action.job.sync ? "sync" : "replace";
  if (!action.job.sync && action.job.replace == action.job.schedule.empty())
    return core::invalid_argument("replace = true and a schedule such as \"0 7 * * *\" require each other");
  if (!action.job.has_runs()) return core::ok();
  if (buffer == Buffer::rabbitmq)
    return core::invalid_argument(kind +
                                  " requires the journal, but amqp.url makes RabbitMQ the buffer: set journal.url");
  if (action.job.schedule.empty()) return core::ok();
  FLEXI_TRY(open_source("cron:" + action.job.schedule));
  for (const auto& entry : action.from) {
    FLEXI_TRY(const auto from, Endpoint::parse(entry.url));
    if (connector_of(from) && connector_of(from)->reads_pipe(from))
      return from.wrong("a schedule cannot read a pipe again");
  }
  return core::ok();
}

Result<void> check_job_tables(const CustomActionOptions& action) {
  const auto& job = action.job;
  std::set<std::string> names;
  for (const auto& [section, table] : job.tables) {
    const auto refusal = [path = "tables." + section](const std::string& problem) {
      return core::invalid_argument(path + ": " + problem);
    };
    if (!names.insert(table.name_or(section)).second) return refusal("another has the same name");
    if (!table.has_query()) continue;
    if (const auto query = query_of({.query = table.query, .query_file = table.query_file}); !query)
      return refusal(query.error().message);
    if (!lacks_table(action.from.front().url) || !(job.query + job.query_file + job.table).empty())
      return refusal("a query needs a whole database as the source, and an action without query and table");
  }
  return core::ok();
}

/// The rest depends on the source's tables, so each run checks it.
Result<void> check_sync(CustomActionOptions action) {
  const auto& job = action.job;
  if (action.from.size() != 1 || action.to.size() != 1)
    return core::invalid_argument("sync needs one source and one destination: write a job for each pair");
  if (job.replace || !(job.upsert + action.when + action.shape).empty() || !action.to.front().settings.empty())
    return core::invalid_argument("sync takes key, where and steps instead of replace, upsert, when and shape");
  FLEXI_TRY(query_of(job));
  FLEXI_TRY(check_job_tables(action));
  FLEXI_TRY(take_trigger_mode(action.to.front().url));
  for (auto* url : {&action.from.front().url, &action.to.front().url}) {
    FLEXI_TRY(*url, lacks_table(*url) ? with_table(*url, "TABLE") : *url);
  }
  FLEXI_TRY(open_source(action.from.front(), action.public_only));
  const auto& url = action.to.front().url;
  FLEXI_TRY(const auto to, Endpoint::parse(sample_address(url)));
  if (to.scheme == "file" || to.scheme == "s3") return core::ok();
  if (to.scheme == "adbc") {
    FLEXI_TRY(connectors::adbc::Address::of(to, connectors::adbc::Address::Role::destination));
    return core::ok();
  }
  FLEXI_TRY(const auto destination,
            check_destination(is_database(url) ? runtime::with_parameter(url, "create", "yes") : url));
  if (dynamic_cast<tables::ReplaceableTable*>(destination.get())) return core::ok();
  return to.wrong(kSyncDestinations);
}

Result<void> refuse_sync_settings(const services::broker::JobOptions& job) {
  const services::broker::JobOptions others{job.query,  job.query_file, job.table,   job.upsert,
                                            job.create, job.replace,    job.schedule};
  if (job == others) return core::ok();
  return core::invalid_argument(
      "key, cursor, deletes, overlap, partition, loaded_at, jobs, include, exclude, exclude_columns, schema, cast, "
      "keep, max_deletes, force, strict, timeout and tables need sync = true");
}

Result<void> resolve_job(CustomActionOptions& action, Buffer buffer) {
  if (action.job == services::broker::JobOptions()) return core::ok();
  for (auto& entry : action.to)
    if (!entry.url.starts_with("${")) entry.url = address_of_argument(entry.url);
  FLEXI_TRY(action.job.sync ? check_sync(action) : refuse_sync_settings(action.job));
  if (action.job.sync) return check_schedule(action, buffer);
  FLEXI_TRY(apply_table_options(action));
  if (action.from.size() == 1 && !reads_several_files(action.from.front().url)) {
    FLEXI_TRY(const auto parts, tables_of_source(action.from.front().url));
    FLEXI_TRY(parts.empty() ? core::ok() : name_missing_tables(action, parts.front().table));
  }
  return check_schedule(action, buffer);
}

Result<void> check_replaced_destination(const runtime::NamedAddress& entry) {
  FLEXI_TRY(const auto to, Endpoint::parse(sample_address(entry.url)));
  if (file_path_of(sample_address(entry.url))) {
    const bool rotates = !(to.option("max_bytes") + to.option("max_age") + to.option("daily")).empty();
    if (!rotates || !connectors::file::part_suffix(to).empty()) return core::ok();
    return to.wrong("--replace writes whole files: remove max_bytes, max_age and daily");
  }
  FLEXI_TRY(const auto destination, check_destination(entry.url));
  if (dynamic_cast<tables::ReplaceableTable*>(destination.get()) && !applies_changes(entry)) return core::ok();
  return to.wrong("--replace applies only to local files, folders and the rows of SQL tables");
}

Result<void> check_replacing_source(const CustomActionOptions& action, bool needs_snapshot) {
  using Position = connectors::Connector::Position;
  FLEXI_TRY(const auto from, Endpoint::parse(action.from.front().url));
  const auto& connector = *connector_of(from);
  const bool reads_changes = connector.reads_changes && connector.reads_changes(from);
  const bool is_snapshot = reads_changes && !runtime::parse_switch(from.option("follow")).value_or(true);
  if (needs_snapshot && !is_snapshot) return from.wrong("files cannot follow changes: use mirror with --once");
  if (reads_changes && !is_snapshot)
    return from.wrong("--replace needs rows, not changes: name a table, or use mirror");
  const bool has_history =
      connector.position == Position::reader_group && connector.can_peek && from.option("group").empty();
  if (connector.position == Position::checkpoint || has_history) return core::ok();
  return from.wrong("cannot be read again, so --replace does not apply");
}

}  // namespace

runtime::Problems resolve_jobs(services::broker::CustomActions& actions, Buffer buffer) {
  runtime::Problems problems;
  for (auto& [name, action] : actions)
    if (const auto resolved = resolve_job(action, buffer); !resolved)
      problems.push_back({name, resolved.error().message});
  return problems;
}

CustomActionOptions with_sample_table(CustomActionOptions action) {
  if (!action.job.replace || action.from.empty() || !reads_several_files(action.from.front().url)) return action;
  const auto parts = tables_of_source(action.from.front().url);
  (void)name_missing_tables(action, parts ? parts.value().front().table : "TABLE");  // the check reports the address
  return action;
}

bool is_table_folders(const std::string& url) { return file_path_of(url) && applies_changes({.url = url}); }

Result<void> check_replace(const CustomActionOptions& action) {
  const bool has_folders = std::ranges::any_of(action.to, is_table_folders, &runtime::NamedAddress::url);
  if (!action.job.replace && has_folders)
    return core::invalid_argument("files cannot follow changes: use mirror with --once, or set replace");
  if (!action.job.replace) return core::ok();
  if (action.from.size() != 1 || action.to.empty()) return core::invalid_argument("replace needs one source, and `to`");
  for (const auto& entry : action.to) {
    FLEXI_TRY(check_replaced_destination(entry));
  }
  return check_replacing_source(action, has_folders);
}

}  // namespace flexi::apps
