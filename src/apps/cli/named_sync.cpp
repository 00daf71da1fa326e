// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/named_sync.hpp"

#include <algorithm>

#include "apps/sync/table_queries.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::apps::cli {

using services::broker::CustomActionOptions;
using services::broker::JobOptions;
using tables::Names;

namespace {

core::Error unknown_sync(const Settings& settings, const std::string& name) {
  if (settings.actions.contains(name))
    return core::not_found("the action " + name + " has no sync = true, so only a server runs it");
  Names jobs;
  for (const auto& [each, action] : settings.actions)
    if (action.job.sync) jobs.push_back(each);
  const auto advice =
      jobs.empty() ? "`flexiconnect init sync` writes one" : "they are " + tables::comma_separated(jobs);
  return core::not_found("sync needs a source and a destination, or the name of a configured job (" + advice + ")");
}

Names followed_by(Names first, const Names& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

/// Of "VALUE" for all tables, and "TABLE:VALUE".
Names merge_choices(Names configured, const Names& given) {
  const auto is_general = [](const std::string& text) { return !text.contains(':'); };
  if (std::ranges::any_of(given, is_general)) return given;
  // A setting may list the columns of one key.
  if (!given.empty() && configured.size() > 1 && std::ranges::all_of(configured, is_general))
    configured = {tables::comma_separated(configured)};
  return followed_by(configured, given);
}

core::Result<Names> merge_casts(const Names& configured, const Names& given) {
  if (given.empty()) return configured;
  FLEXI_TRY(const auto earlier, tables::Cast::parse(tables::comma_separated(configured)));
  FLEXI_TRY(const auto later, tables::Cast::parse(tables::comma_separated(given)));
  Names kept;
  for (const auto& cast : earlier)
    if (std::ranges::count(later, cast.subject, &tables::Cast::subject) == 0)
      kept.push_back(cast.subject + "=" + cast.type);
  return followed_by(kept, given);
}

/// The setting `include` adds tables to a job's queries, but the flag also chooses among those.
void choose_queries(JobOptions& job, const JobOptions& configured) {
  const auto queries = names_of_queries(job);
  if (queries.empty()) return;
  const tables::Selection chosen(tables::comma_separated(job.include), "");
  for (const auto& name : queries)
    if (!chosen.contains("", name)) job.exclude.push_back(name);
  if (!configured.include.empty() || queries.size() < job.tables.size()) return;
  job.include = chosen.included();
  std::erase_if(job.include, [&queries](const std::string& pattern) {
    return std::ranges::any_of(queries, [&](auto& name) { return tables::Selection::matches(pattern, "", name); });
  });
}

}  // namespace

core::Result<void> apply_configured_sync(const Settings& settings, const std::string& name, CLI::App& command,
                                         CustomActionOptions& action) {
  const auto found = settings.actions.find(name);
  if (found == settings.actions.end() || !found->second.job.sync) return unknown_sync(settings, name);
  const auto& configured = found->second;
  const auto given = action;
  action = configured;
  for (auto* option : command.get_options())
    if (option->count() > 0) option->run_callback();

  auto& job = action.job;
  action.masks = followed_by(configured.masks, given.masks);
  action.where = followed_by(configured.where, given.where);
  action.steps = followed_by(configured.steps, given.steps);
  job.exclude = followed_by(configured.job.exclude, given.job.exclude);
  job.exclude_columns = followed_by(configured.job.exclude_columns, given.job.exclude_columns);
  job.key = merge_choices(configured.job.key, given.job.key);
  job.cursor = merge_choices(configured.job.cursor, given.job.cursor);
  FLEXI_TRY(job.cast, merge_casts(configured.job.cast, given.job.cast));
  if (!given.job.query.empty()) job.query_file.clear();
  if (!given.job.query_file.empty()) job.query.clear();
  if (!given.job.include.empty()) choose_queries(job, configured.job);
  if (!given.job.include.empty() || !given.job.exclude.empty())
    job.configured_patterns = {.include = configured.job.include, .exclude = configured.job.exclude};
  return core::ok();
}

}  // namespace flexi::apps::cli
