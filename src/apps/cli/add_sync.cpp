// SPDX-License-Identifier: Apache-2.0
#include <iostream>
#include <set>

#include "apps/cli/commands.hpp"
#include "apps/cli/copy_report.hpp"
#include "apps/cli/named_sync.hpp"
#include "apps/cli/run_limit.hpp"
#include "apps/cli/sync_progress.hpp"
#include "apps/cli/sync_report.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/sync/sync_action.hpp"
#include "engine/retries.hpp"
#include "rows/row_renderer.hpp"
#include "runtime/output_files.hpp"

namespace flexi::apps::cli {

namespace {

struct SyncFlags {
  SyncRequest request{};
  std::string source{}, destination{};  ///< without a destination, the source is a job's name
};

/// @return the first
std::string print_sync_errors(const std::vector<engine::SyncedTable>& tables, const RunLimit& limit) {
  std::string first;
  std::set<std::string> printed;
  for (const auto& table : tables) {
    if (!table.error) continue;
    auto text = engine::error_text(*table.error);
    const bool was_stopped = table.error->kind == core::ErrorKind::cancelled;
    if (limit.has_timed_out() && (was_stopped || core::is_transient(table.error->kind)))
      text = limit.timeout_message(was_stopped ? "" : text);
    if (first.empty()) first = text;
    if (printed.insert(text).second) report_copy_error(core::unavailable(text));
  }
  return first;
}

const char* end_of_sync(const std::string& error, const RunLimit& limit) {
  if (error.empty()) return "complete";
  if (limit.has_timed_out()) return "timed_out";
  return limit.must_stop() ? "interrupted" : "failed";
}

int run_sync_command(const Settings& settings, SyncRequest request, JsonResult& result) {
  const auto began = std::chrono::steady_clock::now();
  runtime::write_outputs_for_user();
  const RunLimit limit(request.action.job.timeout, result, RunLimit::Signals::always);
  SyncProgress progress;
  request.estimates_rows = progress.is_on_terminal();
  request.on_plan = std::bind_front(&SyncProgress::begin, &progress);
  const engine::SyncObserver observer{.progress = std::bind_front(&SyncProgress::show, &progress),
                                      .notice = std::bind_front(&SyncProgress::notice, &progress),
                                      .is_cancelled = [&limit] { return limit.must_stop(); },
                                      .diagnostics = printing_diagnostic_log(settings.silence_warnings)};
  const auto tables = sync(settings, request, observer);
  progress.erase();
  if (settings.log_level == "debug") std::cerr << "debug: " << rows::json_row_count() << " rows passed as JSON\n";
  if (!tables) return limit.report_failure(tables.error(), observer.diagnostics->latest());
  if (!result.is_wanted()) std::cout << sync_summary(tables.value(), request.dry_run) << std::flush;
  const auto error = print_sync_errors(tables.value(), limit);

  runtime::JsonWriter json;
  json.begin_object().field("end", end_of_sync(error, limit)).field("dry_run", request.dry_run);
  write_synced_tables(json, tables.value());
  runtime::write_diagnostics(json.key("diagnostics"), observer.diagnostics->latest());
  json.field("seconds", std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count());
  result.print(json.field("error", error).end_object().take());
  return error.empty() ? exit_ok : exit_refused;
}

int run_sync_flags(const Settings& settings, SyncFlags& flags, CLI::App& command, JsonResult& result) {
  auto& action = flags.request.action;
  if (!flags.destination.empty()) {
    action.from = {{.url = flags.source}};
    action.to = {{.url = flags.destination}};
  } else if (const auto applied = apply_configured_sync(settings, flags.source, command, action); !applied) {
    report_copy_error(applied.error());
    result.print_failure("usage", applied.error().message);
    return exit_usage;
  }
  return run_sync_command(settings, flags.request, result);
}

}  // namespace

void add_sync(Commands& commands) {
  auto& flags = commands.keep<SyncFlags>();
  auto& action = flags.request.action;
  auto& job = action.job;
  const auto run = [&](const Settings& settings) {
    return run_sync_flags(settings, flags, *commands.app.get_subcommand("sync"), commands.result);
  };
  auto& command = commands.add(
      commands.app, "sync", "Make tables or files equal to their source, and end",
      [&commands, run] { return commands.with_settings(run); }, kServe);
  const auto add_text = [&command](const char* flag, const char* type, auto& value, const char* help) {
    const auto refuse_empty = [](const std::string& text) { return std::string(text.empty() ? "is empty" : ""); };
    return command.add_option(flag, value, help)->type_name(type)->check(refuse_empty)->allow_extra_args(false);
  };
  add_text("source", "TEXT", flags.source,
           "A database, a table, a file, a quoted pattern, S3 or an API; or alone, the name of a configured job")
      ->required();
  add_text("destination", "TEXT", flags.destination, "A database, a table, a file, a folder or S3");
  const auto refuse_surplus = [](const std::vector<std::string>&) {
    throw CLI::ValidationError(
        "sync takes one source and one destination: if the source is a pattern, put it in quotes");
  };
  command.add_option_function<std::vector<std::string>>("surplus", refuse_surplus)->group("");
  add_text("--key", "[TABLE:]COLUMNS", job.key,
           "What identifies a row, such as id or shop,id; by default the primary key");
  add_text("--cursor", "[TABLE:]COLUMN", job.cursor,
           "Read only the rows that are new or changed by this time or number; among files, the newest row wins");
  command.add_flag("--deletes", job.deletes, "With --cursor, also delete the rows whose keys the source no longer has");
  add_time_flag(command, "--overlap", job.overlap, "How far a time cursor looks back for late rows; usually 5s");
  command.add_flag("--keep", job.keep, "Delete no rows, and add files to a folder; it needs a key");
  add_text("--max-deletes", "LIMIT", job.max_deletes,
           "Fail a table that would lose more rows, such as 500, 10% or none; by default, a file or API may not halve "
           "it");
  add_text("--partition", "COLUMN=VALUE", job.partition,
           "Write and delete only the rows with this value; the column is added if the source lacks it");
  add_text("--loaded-at", "COLUMN", job.loaded_at, "Add a column with the time at which each row was last written");
  add_text("--include", "PATTERN", job.include, "Only these tables, such as orders or 'sales.*'; repeatable");
  add_text("--exclude", "PATTERN", job.exclude, "Not these tables; repeatable");
  add_text("--exclude-column", "[TABLE.]COLUMN", job.exclude_columns,
           "Never copy this column, or those of a pattern such as '*.*token*'; repeatable");
  add_text("--table", "NAME", job.table, "The only table, for each address that names none");
  add_text("--schema", "NAME", job.schema,
           "The schema of the destination if that is a database, and otherwise of the source");
  auto* query = add_text("--query", "SQL", job.query, "Read the result of this SELECT statement");
  add_text("--query-file", "FILE", job.query_file, "Read the result of the statement in this file")->excludes(query);
  add_text("--where", "[TABLE:]CONDITION", action.where, "Only these rows, as in 'orders:$.total > 100'; repeatable");
  add_text("--mask", "[TABLE.]COLUMN=EXPRESSION", action.masks,
           "Replace a column's values, as in '*.email=fake_email()'; repeatable");
  add_text("--step", "TEXT", action.steps, "Process each row, e.g. 'select $.id, $.name'; repeat it for further steps");
  add_text("--cast", "CAST", job.cast,
           "The type of a created column, as [TABLE.]COLUMN=TYPE or SOURCE_TYPE=TYPE; repeatable");
  command.add_option("--jobs", job.jobs, "How many tables, or parts of a large one, it works on at once; by default 4")
      ->check(CLI::Range(std::int64_t{1}, services::broker::kMaxSyncJobs));
  command.add_flag("--force", job.force,
                   "Delete or overwrite rows from elsewhere, empty a table from an empty file or API, or drop a mask "
                   "or an exclusion");
  command.add_flag("--dry-run", flags.request.dry_run, "Print the counts and changed columns, and change nothing");
  commands.add_warning_flags(command, job.strict);
  command.get_option("--strict")->description("Fail a table at a warning, or if its columns have changed");
  add_timeout_flag(command, job.timeout);
  command.add_option("--config", commands.flags.config_file,
                     "Configuration file (default: ./flexiconnect.toml if it exists; FLEXI_CONFIG)");
  commands.result.add_flag_to(command, "Print the result as JSON, however the run ends");
  command.footer("Exit code 0 means that the destination has what the source has. It needs no local state.");
}

}  // namespace flexi::apps::cli
