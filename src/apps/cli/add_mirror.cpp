// SPDX-License-Identifier: Apache-2.0
#include <iostream>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/cut_over_command.hpp"
#include "apps/cli/findings_report.hpp"
#include "apps/cli/mirror_commands.hpp"
#include "apps/cli/rule_flags.hpp"
#include "apps/cli/table.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/client/exchange.hpp"
#include "apps/copy/copy_folder.hpp"
#include "apps/cut_over/whole_schema.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/flows/mirrors/mirror_steps.hpp"
#include "apps/flows/mirrors/start_check.hpp"
#include "apps/mirror/mask_plan.hpp"
#include "apps/mirror/masked_tables.hpp"
#include "apps/mirror/mirror_destination.hpp"
#include "apps/mirror/mirror_plan.hpp"
#include "apps/mirror/mirror_schema.hpp"
#include "apps/mirror/replaced_rows.hpp"
#include "apps/subset/subset_plan.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "runtime/output_files.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "runtime/text/json.hpp"
#include "tables/read/snapshot_jobs.hpp"
#include "tables/structure/omission_notice.hpp"

namespace flexi::apps::cli {

namespace {

struct MirrorOptions {
  MirrorArguments arguments{};
  RuleFlags rules{};
  CopyRequest request{.is_mirror = true};
  bool dry_run = false, whole_schema = false;
  CutOverCommand cut_over{};
};

const char* planned_target(const MirrorPlan& plan, const std::string& table) {
  const auto found = plan.targets.find(table);
  if (found == plan.targets.end()) return "unknown";
  if (found->second == MirrorPlan::Target::missing) return plan.creates_tables ? "will be created" : "is missing";
  return found->second == MirrorPlan::Target::empty ? "is empty" : "has rows";
}

void print_plan_json(const MirrorPlan& plan, const MaskPlan& masks, const runtime::DiagnosticLog& diagnostics) {
  runtime::JsonWriter json;
  json.begin_object().key("tables").begin_array();
  for (const auto& [name, rows] : plan.source.tables)
    json.begin_object()
        .field("name", name)
        .field("estimated_rows", rows)
        .field("destination", planned_target(plan, name))
        .end_object();
  json.end_array().key("not_copied").begin_array();
  for (const auto& line : plan.source.not_copied) json.value(line);
  json.end_array().key("masked").begin_array();
  for (const auto& name : masks.masked) json.value(name);
  json.end_array().key("unmasked_personal").begin_array();
  for (const auto& name : masks.unmasked_personal) json.value(name);
  json.end_array().key("problems").begin_array();
  for (const auto& line : plan.source.problems) json.value(line);
  runtime::write_diagnostics(json.end_array().key("diagnostics"), diagnostics.latest());
  std::cout << json.end_object().take() << "\n";
}

void print_plan(const MirrorPlan& plan, const MaskPlan& masks, const drivers::Endpoint& to) {
  std::vector<std::vector<std::string>> rows{{"TABLE", "ESTIMATED ROWS", "DESTINATION"}};
  for (const auto& [name, count] : plan.source.tables)
    rows.push_back({name, std::to_string(count), planned_target(plan, name)});
  std::cout << (plan.source.tables.empty() ? "no tables\n" : format_table(rows));
  if (plan.creates_tables && to.option("own") != "yes" &&
      std::ranges::any_of(plan.targets, [](auto& entry) { return entry.second == MirrorPlan::Target::has_rows; }))
    std::cout
        << "\nRows that this mirror did not write make it wait. To replace them, add ?own=yes to the destination.\n";
  if (!masks.masked.empty()) std::cout << "\nMasked:\n";
  for (const auto& name : masks.masked) std::cout << "  " << printable(name) << "\n";
  if (!masks.unmasked_personal.empty()) std::cout << "\nNot masked, but the name looks personal:\n";
  for (const auto& name : masks.unmasked_personal) std::cout << "  " << printable(name) << "\n";
  if (!plan.source.not_copied.empty()) std::cout << "\nNot copied:\n";
  for (const auto& line : plan.source.not_copied) std::cout << "  " << printable(line) << "\n";
  if (!plan.source.problems.empty()) std::cout << "\nProblems:\n";
  for (const auto& line : plan.source.problems) std::cout << "  " << printable_lines(line) << "\n";
  if (plan.cannot_follow) std::cout << kOnceHint;
}

core::Result<void> add_step_problems(MirrorPlan& plan, const CopyAddresses& addresses,
                                     const core::Diagnostics& diagnostics) {
  const services::broker::CustomActions actions{{kCopyAction, addresses.action}};
  const auto trial = MirrorSteps(actions, kCopyAction, diagnostics).trial();
  if (!trial) return core::ok();
  FLEXI_TRY(const auto problems, trial->run(addresses.from()));
  plan.source.problems.insert(plan.source.problems.end(), problems.begin(), problems.end());
  return core::ok();
}

core::Result<void> refuse_findings(core::Result<tables::Findings> found, const std::string& problem) {
  FLEXI_TRY(const auto findings, std::move(found));
  if (findings.empty()) return core::ok();
  print_findings(findings, "finding");
  return core::conflict(problem + ". " + findings_advice(findings));
}

WholeSchema::Options schema_options(const Settings& settings, const MirrorOptions& options, const RunLimit& limit,
                                    const MirrorWitness& witness) {
  return {.purpose = options.whole_schema ? WholeSchema::Purpose::staging : WholeSchema::Purpose::snapshot,
          .silenced = settings.silence_warnings,
          .diagnostics = core::Diagnostics(witness.diagnostics),
          .is_cancelled = [&limit] { return limit.must_stop(); },
          .is_dry_run = options.dry_run};
}

void add_schema_problems(MirrorPlan& plan, WholeSchema& schema) {
  plan.source.not_copied.clear();
  const auto findings = schema.prepare();
  if (!findings) return plan.source.problems.push_back(with_detail(findings.error()));
  for (const auto& finding : findings.value())
    plan.source.problems.push_back("[" + std::string(finding.code->name) + "] " + finding.text());
}

/// @param schema null: this run does not complete it
CopyHooks mirror_hooks(MirrorDiagnosis& diagnosis, WholeSchema* schema, OmissionsReport& omissions, Copied& result) {
  const auto has_caught_up = [](const Copied& copied) {
    return copied.failure.empty() && copied.waiting == 0 && !copied.tables.empty();
  };
  CopyHooks hooks{.before_start = [&diagnosis] { diagnosis.wait(); }};
  hooks.after_input = [&omissions] { omissions.prefetch_source(); };
  hooks.after_stop = [&diagnosis, &omissions, has_caught_up](const Copied& copied) {
    diagnosis.release_connection();
    if (has_caught_up(copied)) omissions.prefetch();
  };
  hooks.before_summary = [schema, &omissions, &result, has_caught_up](const Copied& copied) -> core::Result<void> {
    result = copied;
    if (!has_caught_up(copied)) return core::ok();
    omissions.report(copied.tables);
    if (!schema || copied.end != Copied::End::complete) return core::ok();
    return refuse_findings(schema->complete(), "the rows are copied, but not the whole schema");
  };
  return hooks;
}

core::Result<void> check_databases(const MirrorAddresses& addresses, bool resumes, ExampleKeys keys,
                                   const core::Diagnostics& diagnostics) {
  auto paired = check_pairing(addresses);
  // A mirror that has passed this check before waits for a server that is down.
  if (!paired) return resumes && paired.error().kind != core::ErrorKind::invalid_argument ? core::ok() : paired;
  FLEXI_TRY(refuse_sealed_tables(addresses));
  report_replaced_rows(addresses, keys, diagnostics);
  return core::ok();
}

core::Result<int> run_mirror(const Settings& settings, MirrorOptions options, const RunLimit& limit,
                             MirrorWitness& witness) {
  FLEXI_TRY(const auto addresses, MirrorAddresses::of(options.arguments));
  auto& request = options.request;
  request.once = options.arguments.once;
  request.no_wait |= request.once;
  request.from = addresses.source;
  request.to = {addresses.destination};
  request.job.replace = is_table_folders(addresses.destination);
  request.drain |= request.once && !request.job.replace;  // so omissions are named only at the end
  FLEXI_TRY(options.rules.apply(settings.data_dir, addresses, request));
  request.restart |= request.once;  // rows of an earlier snapshot must not be combined with this one
  FLEXI_TRY(const auto checked, CopyAddresses::of(request));
  const auto& diagnostics = witness.diagnostics;
  MirrorDiagnosis diagnosis(addresses, core::Diagnostics(diagnostics));
  if (const auto fitting = check_schema_options(addresses, core::Diagnostics(diagnostics));
      !fitting && fitting.error().kind == core::ErrorKind::invalid_argument)
    return fitting.error();
  FLEXI_TRY(announce_subset(request.subset, addresses.source, core::Diagnostics(diagnostics)));
  const auto find_folder = [&] { return find_copy_folder(settings.data_dir, checked.identifying_action(), {}); };
  const bool resumes = !request.restart && find_folder();
  const auto check_masks = [&]() -> core::Result<TablesByName> {
    if (resumes) return TablesByName();
    return check_masked_tables(checked.action, find_folder(), core::Diagnostics(diagnostics, kCopyAction));
  };
  const auto check_hidden = [&] { return check_hidden_data(checked.action, checked.action.from.front(), !resumes); };
  const auto keys = request.steps.empty() ? ExampleKeys::shown : ExampleKeys::hidden;
  WholeSchema schema(addresses, schema_options(settings, options, limit, witness));
  if (options.dry_run) {
    FLEXI_TRY(auto plan, MirrorPlan::of(addresses));
    if (const auto masked = check_masks(); !masked) plan.source.problems.push_back(masked.error().message);
    if (const auto hidden = check_hidden(); !hidden) plan.source.problems.push_back(hidden.error().message);
    if (const auto open = refuse_sealed_tables(addresses); !open) plan.source.problems.push_back(open.error().message);
    report_replaced_rows(addresses, keys, core::Diagnostics(diagnostics));
    (void)report_shifted_times(addresses, core::Diagnostics(diagnostics));  // the plan has any error
    if (options.whole_schema) add_schema_problems(plan, schema);
    FLEXI_TRY(add_step_problems(plan, checked, core::Diagnostics(diagnostics)));
    FLEXI_TRY(const auto masks, MaskPlan::of(request.steps, addresses.source, core::Diagnostics(diagnostics)));
    FLEXI_TRY(const auto to, drivers::Endpoint::parse(addresses.destination));
    if (!limit.result().is_wanted()) print_plan(plan, masks, to);
    diagnosis.start();
    diagnosis.wait();
    if (limit.result().is_wanted()) print_plan_json(plan, masks, *diagnostics);
    if (request.strict && diagnostics->has_warned()) return exit_refused;
    return plan.source.problems.empty() ? exit_ok : exit_refused;
  }
  if (!resumes && !request.snapshot.empty())
    return core::not_found("--snapshot: this mirror has no state in " + settings.data_dir +
                           ". Name its folder with --data-dir, or start it without --snapshot");
  FLEXI_TRY(check_databases(addresses, resumes, keys, core::Diagnostics(diagnostics)));
  FLEXI_TRY(const auto masked, check_masks());
  // The flow checks that too, but only after a restart has discarded the state, and after the schema is prepared.
  if (const auto hidden = resumes ? core::ok() : check_hidden();
      !hidden && hidden.error().kind == core::ErrorKind::invalid_argument)
    return hidden.error();
  const bool is_cut_over = options.cut_over.is_wanted;  // which deals with the schema itself
  if (!is_cut_over && (options.whole_schema || request.once)) {
    FLEXI_TRY(refuse_findings(schema.prepare(), "the schema cannot be copied whole, so nothing was changed"));
  }
  if (!resumes) diagnosis.start();
  OmissionsReport omissions(addresses, settings.data_dir, core::Diagnostics(diagnostics));
  if (can_move_schema(addresses)) omissions.suggest_whole_schema();
  if (schema.is_unfinished() || (is_cut_over && can_move_schema(addresses))) omissions.leave_out_objects();
  auto hooks = mirror_hooks(diagnosis, schema.is_unfinished() ? &schema : nullptr, omissions, witness.copied);
  if (options.whole_schema)  // prepare() has named what will not be copied, which the source cannot know
    hooks.hides_notice = [](std::string_view text) { return text.starts_with(tables::kOmissionNotice); };
  const auto remember = [&] {
    const auto folder = masked.empty() ? std::nullopt : find_folder();
    return folder ? remember_masked_tables(masked, *folder) : core::ok();
  };
  hooks.before_start = [&remember, next = hooks.before_start] {
    (void)remember();  // a live mirror may be killed. Otherwise the next call reports a failure
    next();
  };
  auto status = run_reported_copy(settings, request, limit, diagnostics, hooks);
  FLEXI_TRY(remember());
  return status;
}

core::Result<int> run_mirror_command(const Settings& settings, MirrorOptions options, const RunLimit& limit) {
  FLEXI_TRY(const auto addresses, MirrorAddresses::of(options.arguments));
  if (options.whole_schema && !can_move_schema(addresses))
    return core::invalid_argument("--whole-schema needs two whole PostgreSQL databases, without --schema or create=no. "
                                  "For other mirrors, run the SQL file that --once and --drain write");
  if (!options.cut_over.is_wanted) {
    const bool completes_schema = options.whole_schema && (options.arguments.once || options.request.drain);
    const auto& silenced = settings.silence_warnings;
    MirrorWitness witness{
        printing_diagnostic_log(completes_schema ? with_resolved_warnings(silenced, addresses) : silenced)};
    return run_mirror(settings, options, limit, witness);
  }
  if (options.dry_run) return core::invalid_argument("a cut-over has no --dry-run: run verify --strict instead");
  options.request.drain = options.request.no_wait = true;
  return options.cut_over.run(settings, options.arguments, options.rules, limit,
                              std::bind_front(run_mirror, std::cref(settings), options));
}

}  // namespace

void add_mirror_arguments(CLI::App& command, MirrorArguments& arguments) {
  command.add_option("source", arguments.source, "A database, such as postgres://user@host/shop")->required();
  command.add_option("destination", arguments.destination, "The database that is its mirror")->required();
  command
      .add_option("--cast", arguments.casts,
                  "The type of created columns, as TABLE.COLUMN=TYPE or SOURCE_TYPE=TYPE, where 'enum NAME' creates an "
                  "enum type; repeatable")
      ->type_name("CAST")
      ->allow_extra_args(false);
  command.add_option("--schema", arguments.schema, "The schema of the destination that has the tables")
      ->type_name("NAME")
      ->check([](const std::string& text) { return std::string(text.empty() ? "is empty" : ""); });
  command.add_flag("--lower-case", arguments.lower_case, "Created tables and columns have their names in lower case");
  for (auto* option : {command.add_option("--include", arguments.include,
                                          "Only these tables, such as orders or 'sales.*'; repeatable"),
                       command.add_option("--exclude", arguments.exclude, "Not these tables; repeatable")})
    option->type_name("PATTERN")->allow_extra_args(false);
}

void add_mirror(Commands& commands) {
  auto& options = commands.keep<MirrorOptions>();
  auto& request = options.request;
  const auto run = [&commands, &options](const Settings& settings) {
    runtime::write_outputs_for_user();
    const RunLimit limit({}, commands.result);
    const auto code = run_mirror_command(settings, options, limit);
    return code ? code.value() : limit.report_failure(code.error());
  };
  auto& command = commands.add(
      commands.app, "mirror", "Copy a database's tables to another, and follow their changes",
      [&commands, run] { return commands.with_settings(run); }, kServe);
  add_mirror_arguments(command, options.arguments);
  command.add_flag("--drain", request.drain, "End once the mirror has caught up");
  auto* once =
      command
          .add_flag("--once", options.arguments.once,
                    "Replace the mirror's rows with one consistent snapshot, and end; needs only SELECT on the source");
  command
      .add_option("--jobs", options.arguments.jobs,
                  "How many tables or key ranges are read, and indexes built, at once; by default 4")
      ->check(CLI::Range(std::int64_t{1}, tables::kMaxSnapshotJobs));
  command.add_flag("--dry-run", options.dry_run, "Print the plan, and change nothing");
  auto* restart = command.add_flag("--restart", request.restart, "Forget earlier runs, and copy all tables again");
  command.add_option("--snapshot", request.snapshot, "Copy this table again; repeatable")
      ->type_name("TABLE")
      ->allow_extra_args(false)
      ->excludes(restart, once);
  command.add_flag("--whole-schema", options.whole_schema,
                   "Between PostgreSQL databases, also copy views, functions, triggers, policies, grants and settings, "
                   "as --cut-over does");
  options.cut_over.add_to(command);
  options.rules.add_to(command);
  command.add_option("--step", request.steps, "Process each change event; repeat it for further steps")
      ->allow_extra_args(false);
  command
      .add_option("--rejects", request.rejects,
                  "Write the failed changes and their reasons to this file, as JSON Lines")
      ->type_name("FILE");
  command.add_flag("--discard-failed", request.discard_failed, "Keep no failed changes after this run");
  commands.add_warning_flags(command, request.strict);
  command.add_flag("--no-wait", request.no_wait,
                   "End a first or finite run at an error that retrying cannot fix, such as a refused login");
  commands.result.add_flag_to(command, "Print the summary or the plan as JSON");
  commands.add_data_dir(command);
  command.footer("Shorthand for: copy 'SOURCE?changes=*' 'DESTINATION?apply=changes&create=yes'. It resumes where it "
                 "stopped, also with other patterns.");
}

}  // namespace flexi::apps::cli
