// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/sync_job.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/mirrors/step_names.hpp"
#include "apps/flows/sql_tables.hpp"
#include "apps/sync/child_tables.hpp"
#include "apps/sync/early_connection.hpp"
#include "apps/sync/excluded_columns.hpp"
#include "apps/sync/new_tables.hpp"
#include "apps/sync/part_scans.hpp"
#include "apps/sync/removed_fields.hpp"
#include "apps/sync/row_estimates.hpp"
#include "apps/sync/sync_outputs.hpp"
#include "apps/sync/table_choices.hpp"
#include "apps/sync/table_queries.hpp"
#include "expressions/mask_calls.hpp"
#include "expressions/mask_key.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::apps {

using core::Result;
using services::broker::CustomActionOptions;

namespace {

Result<void> complete_addresses(CustomActionOptions& action) {
  auto &from = action.from.front().url, &to = action.to.front().url;
  for (auto* url : {&from, &to})
    if (!url->starts_with("${")) *url = address_of_argument(*url);
  if (is_database(from) || is_database(to) || action.job.table.empty()) {
    FLEXI_TRY(apply_table_options(action));
  }
  if (action.job.schema.empty()) return core::ok();
  auto& database = is_database(to) ? to : from;
  if (!is_database(database)) return core::invalid_argument("--schema needs a database");
  FLEXI_TRY(database, with_schema(database, action.job.schema));
  return core::ok();
}

bool is_login_option(const std::string& name) {
  return name.starts_with("ssl") || name == "password" || name == "oauth.client_secret" ||
         runtime::in_lower_case(name) == "header.authorization";
}

Result<void> add_mask_key(tables::Names& texts, const engine::SyncInput& input) {
  if (std::ranges::none_of(input.steps, expressions::uses_mask_key)) return core::ok();
  FLEXI_TRY(texts.emplace_back(), expressions::mask_key_fingerprint());
  return core::ok();
}

void add_exclusions(tables::Names& texts, const engine::SyncInput& input) {
  for (const auto& column : input.excluded) texts.push_back("without " + column);
}

/// A change of any of these causes a full read.
Result<std::string> settings_of(const SourcePart& part, const std::string& to, const std::string& cast,
                                const std::string& stamp_field) {
  const auto& input = part.input;
  tables::Names texts{input.cursor, cast, tables::comma_separated(input.key.value_or(tables::Names{"(default)"}))};
  texts.insert(texts.end(), input.steps.begin(), input.steps.end());
  if (!input.condition.empty()) texts.push_back(input.condition);
  if (!stamp_field.empty()) texts.push_back("loaded at " + stamp_field);
  add_exclusions(texts, input);
  for (const auto& url : {part.url, to}) {
    FLEXI_TRY(const auto endpoint, drivers::Endpoint::parse(url));
    if (endpoint.scheme == "adbc") {  // whose other options may hold secrets
      texts.push_back(endpoint.option("query"));
      continue;
    }
    for (const auto& [name, value] : endpoint.options)
      if (!is_login_option(name)) texts.push_back(name + "=" + value);
  }
  FLEXI_TRY(add_mask_key(texts, input));
  return digest_of_text(tables::comma_separated(texts));
}

/// A change of these cannot reach the rows that the source has purged.
Result<std::string> rules_of(const SourcePart& part) {
  auto texts = part.input.steps;
  add_exclusions(texts, part.input);
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(part.url));
  if (auto query = from.option("query"); !query.empty()) texts.push_back(std::move(query));
  if (texts.empty()) return std::string(engine::kNoRules);
  FLEXI_TRY(add_mask_key(texts, part.input));
  return digest_of_text(tables::comma_separated(texts));
}

/// A column that is cast to text keeps its spelling.
Result<void> choose_spellings(SourcePart& part, const std::string& cast) {
  if (part.input.kind == engine::SyncInput::Kind::database) return core::ok();
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(part.url));
  if (!runtime::parse_switch(from.option("detect")).value_or(false)) return core::ok();
  FLEXI_TRY(auto casts, tables::Cast::parse(cast));
  const auto matches_any = [table = part.input.name](const std::vector<tables::Cast>& some, std::string_view column) {
    return std::ranges::any_of(some, [&](auto& each) { return each.rank_in_rows(table, nullptr, column) > 0; });
  };
  part.input.spellings = {.has_cast = std::bind_front(matches_any, casts)};
  std::erase_if(casts, [](const tables::Cast& each) {
    const auto type = runtime::in_lower_case(each.type);
    return !type.contains("text") && !type.contains("char");
  });
  part.input.spellings->is_text = std::bind_front(matches_any, casts);
  return core::ok();
}

Result<std::vector<tables::SyncState>> states_in_database(const std::string& to, const SourcePart& any) {
  FLEXI_TRY(const auto sink, open_sync_tables(to, {.parts = {any}}, {""}, tables::TriggerMode::all));
  return sink->list_states();
}

/// @param table that the destination or the command names
Result<SourceParts> list_parts(const CustomActionOptions& action, const std::string& table) {
  if (!names_of_queries(action.job).empty()) {
    if (table.empty() && lacks_table(action.from.front().url)) return list_query_parts(action);
    return core::invalid_argument("the job has queries for its tables, so it takes no other query or table");
  }
  const auto& to = action.to.front().url;
  const bool divides_files = table.empty() && (is_database(to) || is_folder_of_tables(to) || is_workbook_of_tables(to));
  const auto list_states = is_database(to) ? std::bind_front(states_in_database, to) : ListStates();
  FLEXI_TRY(auto source, list_source_parts(action, divides_files, list_states));
  if (!source.parts.empty()) return source;
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(action.from.front().url));
  return from.wrong("has no table to sync");
}

/// Those that the job has without --include and --exclude. None: it has no such flags.
std::vector<SourcePart> list_configured_parts(CustomActionOptions action, const std::string& table) {
  const auto& patterns = action.job.configured_patterns;
  if (!patterns) return {};
  action.job.include = patterns->include;
  action.job.exclude = patterns->exclude;
  auto source = list_parts(action, table);
  if (!source) return {};  // the flags may avoid that mistake
  return std::move(source.value().parts);
}

Result<SourceParts> list_chosen_and_skipped_parts(const CustomActionOptions& action, const std::string& table) {
  // First, because a role may allow only one connection.
  auto configured = list_configured_parts(action, table);
  FLEXI_TRY(auto source, list_parts(action, table));
  std::set<std::string> chosen;
  for (const auto& part : source.parts) chosen.insert(part.input.name);
  std::erase_if(configured, [&chosen](const SourcePart& part) { return chosen.contains(part.input.name); });
  source.skipped = std::move(configured);
  return source;
}

std::vector<std::int64_t> estimates_for(const CustomActionOptions& action, const SourceParts& source,
                                        tables::TableSink& sink) {
  using States = std::vector<tables::SyncState>;
  const auto states = action.job.cursor.empty() ? Result<States>(States()) : sink.list_states();
  return estimate_rows(source, states ? states.value() : States());
}

/// @param optional columns that only some of the tables have
void note_hiding_steps(engine::SyncInput& input, const std::set<std::string>& optional) {
  auto names = StepNames::of(input.steps, RowPlace::root);
  std::erase_if(names.required, [&optional](const std::string& name) { return optional.contains(name); });
  input.required_columns = std::move(names.required);
  input.decisions.edits = std::move(names.edits);
}

Result<engine::SyncOptions> options_of_job(const services::broker::JobOptions& job) {
  if (job.deletes && job.keep) return core::invalid_argument("--deletes and --keep exclude each other: remove one");
  FLEXI_TRY(auto partition, tables::Partition::parse(job.partition));
  FLEXI_TRY(const auto max_deletes, engine::DeleteLimit::parse(job.max_deletes));
  return engine::SyncOptions{.keeps_rows = job.keep,
                             .is_forced = job.force,
                             .is_strict = job.strict,
                             .finds_deletes = job.deletes,
                             .max_deletes = max_deletes,
                             .partition = std::move(partition),
                             .stamp_field = job.loaded_at};
}

}  // namespace

Result<SyncPlan> plan_sync(CustomActionOptions action, bool estimates_rows) {
  FLEXI_TRY(const auto options, options_of_job(action.job));
  FLEXI_TRY(const auto children, ChildTables::take_from(action));
  FLEXI_TRY(complete_addresses(action));
  FLEXI_TRY(const auto triggers, take_trigger_mode(action.to.front().url));
  const auto& to = action.to.front().url;
  FLEXI_TRY(const auto destination, drivers::Endpoint::parse(to));
  const bool writes_tables = is_database(to);
  const auto table = writes_tables ? table_in_address(destination) : action.job.table;
  std::optional<EarlyConnection> early;
  if (is_database(action.from.front().url)) early.emplace(to);
  FLEXI_TRY(auto source, list_chosen_and_skipped_parts(action, table));
  if (early) early->wait();
  FLEXI_TRY(children.add_parts(source, table));
  if (auto& name = source.parts.front().input.name; name.empty()) {
    if (writes_tables && table.empty()) return core::invalid_argument("name the destination's table with --table");
    name = table.empty() ? table_of_file(destination.path) : table;
    if (name.empty()) name = "rows";
  }
  FLEXI_TRY(writes_tables ? leave_out_own_schema(source, to) : core::ok());
  if (source.database && !(action.masks.empty() && action.job.exclude_columns.empty())) {
    FLEXI_TRY(source.ancestors, tables::read_ancestors(*source.database));
  }
  FLEXI_TRY(exclude_columns(source, action.job.exclude_columns, table));
  FLEXI_TRY(apply_table_choices(source, action, table));
  FLEXI_TRY(children.link(source, action.job.keep));
  FLEXI_TRY(const auto casts, casts_of_parts(source, action.job.cast));

  engine::SyncJob job{.options = options, .overlap = action.job.overlap};
  if (action.job.jobs > 0) job.jobs = static_cast<std::size_t>(action.job.jobs);
  FLEXI_TRY(job.sink, writes_tables ? open_sync_tables(to, source, casts, triggers)
                                    : open_sync_files(to, source, casts, options));
  FLEXI_TRY(job.shares_file, writes_tables ? may_share_file(source, to) : false);
  SyncPlan plan{.optional_fields = find_optional_fields(source, action.steps),
                .estimated_rows = estimates_rows ? estimates_for(action, source, *job.sink)
                                                 : std::vector<std::int64_t>(source.parts.size())};
  FLEXI_TRY(connect_parts(job, source));
  for (auto& part : source.parts) {
    if (!part.input.child) add_steps(part.input, action.steps);
    part.input.removed_fields = removed_fields(part.input.steps);
    note_hiding_steps(part.input, plan.optional_fields);
    FLEXI_TRY(part.input.settings, settings_of(part, to, casts[job.inputs.size()], options.stamp_field));
    FLEXI_TRY(part.input.rules, rules_of(part));
    if (!table.empty() && !source.selection) part.input.name = table;
    FLEXI_TRY(writes_tables || writes_typed_files(to) ? choose_spellings(part, casts[job.inputs.size()]) : core::ok());
    // A SQL table takes days among its times, and a day must stay the same key where it is stored as text.
    if (part.input.spellings) part.input.spellings->adds_midnight = !writes_tables || destination.scheme == "adbc";
    // A child without rows has no state of its own.
    if (part.input.child) job.inputs.front().settings += part.input.settings;
    if (part.input.child && !part.input.steps.empty()) job.inputs.front().rules += part.input.rules;
    job.inputs.push_back(std::move(part.input));
  }
  FLEXI_TRY(guard_additions(job, source, action, /*lists_states=*/writes_tables));
  if (source.selection) {
    // The source's selection does not know which of the job's queries are excluded.
    const tables::Selection remaining("*", tables::comma_separated(action.job.exclude));
    job.selects = [selection = *source.selection, remaining](auto& name) {
      return selection.contains("", name) && remaining.contains("", name);
    };
  }
  plan.job = std::move(job);
  return plan;
}

}  // namespace flexi::apps
