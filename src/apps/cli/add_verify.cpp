// SPDX-License-Identifier: Apache-2.0
#include <iostream>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/findings_report.hpp"
#include "apps/cli/mirror_commands.hpp"
#include "apps/cli/progress.hpp"
#include "apps/cli/rule_flags.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/client/exchange.hpp"
#include "apps/cut_over/ending_mirror.hpp"
#include "apps/cut_over/whole_schema.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"
#include "apps/mirror/masked_database.hpp"
#include "apps/mirror/mirror_plan.hpp"
#include "apps/subset/subset_database.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "runtime/text/json.hpp"
#include "tables/verify/verify.hpp"

namespace flexi::apps::cli {

using tables::TableVerdict;
using tables::Verdict;

namespace {

struct VerifyFlags {
  MirrorArguments arguments{};
  RuleFlags rules{};
  std::int64_t wait_seconds = std::chrono::duration_cast<std::chrono::seconds>(tables::VerifyOptions().wait).count();
  std::size_t max_rows = tables::VerifyOptions().max_examples;
  std::string data_dir{};
  bool json = false, strict = false;
};

struct VerifyResult {
  const char* name;
  int exit_code;
};

VerifyResult verify_result(Verdict::Outcome outcome) {
  constexpr int kExitLagging = 4;
  switch (outcome) {
    case Verdict::Outcome::equal: return {.name = "equal", .exit_code = exit_ok};
    case Verdict::Outcome::different: return {.name = "different", .exit_code = exit_refused};
    case Verdict::Outcome::lagging: return {.name = "lagging", .exit_code = kExitLagging};
    default: return {.name = "failed", .exit_code = exit_unreachable};
  }
}

const char* difference_name(tables::RowDifference::Kind kind) {
  using Kind = tables::RowDifference::Kind;
  return kind == Kind::missing ? "missing" : kind == Kind::extra ? "extra" : "different";
}

void print_verdict_json(const Verdict& verdict, const std::string& command, const tables::Review& review,
                        bool is_incomplete) {
  runtime::JsonWriter json;
  const auto add_names = [&json](const char* key, const std::vector<std::string>& names) {
    json.key(key).begin_array();
    for (const auto& name : names) json.value(name);
    json.end_array();
  };
  json.begin_object()
      .field("result", is_incomplete ? "incomplete" : verify_result(verdict.outcome).name)
      .key("tables")
      .begin_array();
  for (const auto& table : verdict.tables) {
    const auto* state =
        !table.error.empty() ? "failed"
        : table.is_missing   ? "missing"
        : table.differs()    ? "different"
                             : "equal";
    json.begin_object()
        .field("name", table.name)
        .field("state", state)
        .field("rows", table.rows)
        .field("lagged", table.lagged);
    json.field("missing", table.missing).field("extra", table.extra).field("different", table.different);
    if (!table.error.empty()) json.field("error", table.error);
    add_names("missing_columns", table.missing_columns);
    add_names("extra_columns", table.extra_columns);
    add_names("omitted_columns", table.omitted_columns);
    json.key("differences").begin_array();
    for (const auto& row : table.examples) {
      json.begin_object().field("kind", difference_name(row.kind)).key("key").raw(row.key).field("count", row.count);
      add_names("columns", row.columns);
      json.end_object();
    }
    json.end_array().end_object();
  }
  json.end_array();
  add_names("extra_tables", verdict.extra_tables);
  write_findings(json, review.findings);
  write_findings(json, review.notes, "notes");
  if (!command.empty()) json.field("command", command);
  std::cout << json.end_object().take() << "\n";
}

void print_names(const char* before, const std::vector<std::string>& names, const char* after = "\n") {
  for (const auto& name : names)
    std::cout << (&name == &names.front() ? before : ", ") << printable(name) << (&name == &names.back() ? after : "");
}

void print_verdict(const Verdict& verdict, const std::string& command) {
  std::ranges::for_each(verdict.tables, print_table_verdict);
  print_names("tables that only the mirror has: ", verdict.extra_tables);
  std::cout << "\n" << verify_result(verdict.outcome).name << ": ";
  const auto all = counted(verdict.tables.size(), "table");
  switch (verdict.outcome) {
    case Verdict::Outcome::equal: std::cout << all; break;
    case Verdict::Outcome::different:
      std::cout << std::ranges::count_if(verdict.tables, &TableVerdict::differs) << " of " << all;
      break;
    case Verdict::Outcome::failed: std::cout << "not all tables could be compared"; break;
    case Verdict::Outcome::lagging:
      std::cout << "rows were still changing, so these differences may be lag. Check that the mirror is running, or "
                   "raise --wait";
  }
  std::cout << "\n";
  if (command.empty()) return;
  std::cout
      << "If the mirror is stopped or waiting, let it catch up first. Otherwise stop it, and copy these tables again"
      << (!command.contains("_PASSWORD}") ? "" : ", with the passwords in these environment variables") << ":\n  "
      << printable(command)
      << "\nGive it the mirror's own --include, --exclude and --step flags. Otherwise the mirror gets other tables, or "
         "rows without their masks and filters."
      << "\nIf the mirror was made with --once, repeat that command instead."
      << "\nIf a server runs the mirror: flexiconnect sources reset LABEL --table TABLE\n"
      << "If `copy` applies the changes without create=yes, empty its tables and add --restart to that command.\n"
      << "If the mirror waits for a table or row that was removed from it, use --restart instead.\n";
}

std::string snapshot_command(const VerifyFlags& flags, const Verdict& verdict) {
  auto words = flags.rules.words();
  if (!flags.data_dir.empty()) words.insert(words.end(), {"--data-dir", flags.data_dir});
  const bool is_subset = !flags.rules.subset.empty();
  if (is_subset) words.emplace_back("--once");
  for (const auto& table : verdict.tables)
    if (table.differs() && !is_subset) words.insert(words.end(), {"--snapshot", table.name});
  return mirror_command(flags.arguments, words);
}

core::Result<Verdict> compare_databases(const MirrorAddresses& addresses, const VerifyFlags& flags,
                                        const std::string& data_dir) {
  FLEXI_TRY(const auto rules, flags.rules.resolve(data_dir, addresses));
  FLEXI_TRY(check_table_rules(rules, addresses.source));
  FLEXI_TRY(auto source, open_database(addresses.source));
  FLEXI_TRY(auto ancestors, rules.empty() ? tables::Ancestors() : tables::read_ancestors(*source));
  FLEXI_TRY(source, with_subset(std::move(source), addresses.source, flags.rules.resolve_subset(data_dir, addresses)));
  FLEXI_TRY(source, with_table_rules(std::move(source), rules, std::move(ancestors),
                                     core::Diagnostics(printing_diagnostic_log({}))));
  FLEXI_TRY(const auto mirror, open_database(addresses.destination));
  FLEXI_TRY(const auto catalog, tables::Catalog::read(*source, addresses.selection));
  report_unmatched_patterns(catalog, addresses.selection, core::Diagnostics(printing_diagnostic_log({})));
  const ProgressLine line;
  tables::VerifyOptions options{.wait = std::chrono::seconds(flags.wait_seconds), .max_examples = flags.max_rows};
  FLEXI_TRY(const auto destination, drivers::Endpoint::parse(addresses.destination));
  options.conversions = {.dates = destination.option("dates"), .nul = {.name = destination.option("nul")}};
  if (const auto show = line.progress())
    options.progress = [show](const std::string& text) { show(printable(text), std::nullopt); };
  return tables::verify(*source, *mirror, addresses.selection, options);
}

/// Without --strict, tables that hold no application are not checked.
core::Result<tables::Review> compare_catalogs(const MirrorAddresses& addresses, bool strict,
                                              const std::string& data_dir) {
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(const auto mirror, open_database(addresses.destination));
  const bool is_whole = !source->names_table() && !mirror->names_table();
  if (!strict && (!is_whole || !dynamic_cast<tables::ApplicationCatalog*>(mirror.get()))) return tables::Review();
  FLEXI_TRY(const auto moved, tables::MovedTables::of(*source, *mirror, addresses.selection));
  if (!strict) return review_catalogs(addresses, moved, tables::MirrorState::ended);
  const auto is_running = is_mirror_running(addresses, data_dir, moved.source.tables);
  if (!is_running || !is_running.value()) return review_catalogs(addresses, moved, tables::MirrorState::ended);
  std::cerr << "the mirror is running, so what its cut-over will build, restore or advance is no finding\n";
  return review_catalogs(addresses, moved, tables::MirrorState::running);
}

core::Result<int> verify_and_print(const VerifyFlags& flags, const Commands& commands) {
  const auto settings = commands.flags.load().settings;
  FLEXI_TRY(const auto addresses, MirrorAddresses::of(flags.arguments));
  const auto& data_dir = flags.data_dir.empty() ? settings.data_dir : flags.data_dir;
  FLEXI_TRY(const auto verdict, compare_databases(addresses, flags, data_dir));
  const bool is_equal = verdict.outcome == Verdict::Outcome::equal;
  tables::Review review;
  auto& [findings, notes] = review;
  if (is_equal || flags.strict) {
    auto found = compare_catalogs(addresses, flags.strict, data_dir);
    if (!found && flags.strict && is_equal) return found.error();
    if (found) review = std::move(found).value();
  }
  for (const auto* silenced : {&settings.silence_warnings, &commands.flags.silenced}) {
    findings = without_silenced(std::move(findings), *silenced);
    notes = without_silenced(std::move(notes), *silenced);
  }
  const bool is_incomplete = flags.strict && is_equal && !findings.empty();
  const bool has_remedy = verdict.outcome == Verdict::Outcome::different && addresses.check();
  const auto command = has_remedy ? snapshot_command(flags, verdict) : "";
  if (flags.json) {
    print_verdict_json(verdict, command, review, is_incomplete);
  } else {
    print_verdict(verdict, command);
    print_findings(notes, "note");
    print_findings(findings, flags.strict ? "finding" : "note");
    if (is_incomplete)
      std::cout << "incomplete: " << counted(findings.size(), "finding") << " (--silence CODE accepts them)\n";
  }
  return is_incomplete ? exit_refused : verify_result(verdict.outcome).exit_code;
}

int run_verify(const VerifyFlags& flags, const Commands& commands) {
  const auto status = verify_and_print(flags, commands);
  if (status) return status.value();
  report_copy_error(status.error());
  runtime::JsonWriter json;
  json.begin_object().field("result", "failed").field("error", status.error().message);
  if (flags.json) std::cout << json.end_object().take() << "\n";
  return exit_unreachable;
}

}  // namespace

void print_table_verdict(const TableVerdict& table) {
  auto unlisted = table.missing + table.extra + table.different;
  std::cout << printable(table.name) << ": ";
  if (!table.error.empty()) std::cout << "not compared: " << printable(table.error);
  else if (table.is_missing) std::cout << "the table is missing";
  else std::cout << counted(table.rows, "row") << (table.differs() ? "" : ", equal");
  if (unlisted > 0)
    std::cout << ", " << table.different << " different, " << table.missing << " missing, " << table.extra << " extra";
  std::cout << (table.lagged > 0 ? " (" + std::to_string(table.lagged) + " caught up meanwhile)\n" : "\n");
  print_names("  missing columns: ", table.missing_columns);
  print_names("  generated columns that the mirror lacks: ", table.omitted_columns);
  print_names("  columns that only the mirror has: ", table.extra_columns);
  for (const auto& row : table.examples) {
    std::cout << "  " << difference_name(row.kind) << " " << printable(row.key)
              << (row.count > 1 ? " (" + std::to_string(row.count) + " times)" : "");
    print_names(": ", row.columns, "");
    std::cout << "\n";
    unlisted -= row.count;
  }
  if (unlisted > 0) std::cout << "  and " << unlisted << " more (--max-rows lists them)\n";
}

core::Result<Verdict> compare_rows(const MirrorAddresses& addresses, const RuleFlags& rules,
                                   const std::string& data_dir, std::chrono::seconds wait) {
  return compare_databases(addresses, {.rules = rules, .wait_seconds = wait.count()}, data_dir);
}

void add_verify(Commands& commands) {
  auto& flags = commands.keep<VerifyFlags>();
  auto& command = commands.add(
      commands.app, "verify", "Compare a database with its mirror, and name rows that differ",
      [&flags, &commands] { return run_verify(flags, commands); }, kServe);
  add_mirror_arguments(command, flags.arguments);
  flags.rules.add_to(command);
  command
      .add_option("--wait", flags.wait_seconds,
                  "Seconds for which lagging rows are rechecked; 0 reports every difference at once")
      ->transform(counted_in(std::chrono::seconds(1)))
      ->check(CLI::Range(0, 86'400))
      ->capture_default_str();
  command.add_option("--max-rows", flags.max_rows, "How many differing rows of each table are listed")
      ->check(CLI::Range(0, 1'000'000))
      ->capture_default_str();
  commands.add_warning_flags(command, flags.strict);
  command.get_option("--strict")->description("Also exit with 1 at a finding, such as a missing constraint or view");
  command.get_option("--silence")->description("Accept the findings that have this code; repeatable");
  command.add_flag("--json", flags.json, "Print JSON");
  command.add_option("--data-dir", flags.data_dir, "The mirror's data folder, which has its masks and filters");
  command.footer(
      "It only reads. Exit codes: 0 equal, 1 different, 2 usage, 3 could not compare, 4 the mirror is still lagging.");
}

}  // namespace flexi::apps::cli
