// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/cut_over_command.hpp"

#include <chrono>
#include <iostream>
#include <utility>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/findings_report.hpp"
#include "apps/cli/mirror_commands.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/client/exchange.hpp"
#include "apps/cut_over/whole_schema.hpp"
#include "apps/flows/admin/table_progress.hpp"

namespace flexi::apps::cli {

namespace {

class CutOverReport {
 public:
  CutOverReport(const Settings& settings, const MirrorAddresses& addresses, const RunLimit& limit)
      : limit_(limit), accepted_(settings.silence_warnings),
        log_(printing_diagnostic_log(with_resolved_warnings(accepted_, addresses))) {}

  core::Diagnostics diagnostics() const { return core::Diagnostics(log_); }

  core::Result<void> catch_up(const CutOverCommand::RunMirror& run_mirror) {
    JsonResult unwanted;
    MirrorWitness witness{log_};
    FLEXI_TRY(const int status, run_mirror(RunLimit({}, unwanted), witness));
    const auto earlier = std::exchange(copied_, std::move(witness.copied));
    copied_.read += earlier.read;
    copied_.written += earlier.written;
    copied_.filtered += earlier.filtered;
    if (status == exit_ok) return core::ok();
    return core::unavailable("the mirror has not caught up", limit_.result().is_wanted() ? copied_.failure : "");
  }

  tables::Findings review(const tables::Verdict& verdict, tables::Findings findings) {
    verdict_ = verdict;
    for (const auto& table : verdict.tables)
      if (is_unequal(table) && !limit_.result().is_wanted()) print_table_verdict(table);
    findings_ = without_silenced(std::move(findings), accepted_);
    print_findings(findings_, "finding");
    return findings_;
  }

  int finish(const core::Result<CutOverResult>& result) const {
    const auto error = result ? "" : "do not switch: " + with_detail(result.error());
    if (!result) report_copy_error(core::conflict(error));
    const bool is_derived = result && result.value().has_derived_tables;
    if (limit_.result().is_wanted()) limit_.result().print(json_summary(error, is_derived));
    else if (result) std::cout << (is_derived ? derived_summary() : "safe to switch: " + sealed_summary()) << "\n";
    return result ? exit_ok : exit_refused;
  }

 private:
  static bool is_unequal(const tables::TableVerdict& table) { return table.differs() || !table.error.empty(); }

  std::string sealed_summary() const {
    std::uint64_t rows = 0;
    for (const auto& table : verdict_.tables) rows += table.rows;
    return counted(verdict_.tables.size(), "table") + " with " + counted(rows, "row") + ", equal and sealed";
  }

  std::string derived_summary() const {
    return sealed_summary() +
           ", but FlexiConnect chose the types. Try the application before you switch, or mirror into tables that its "
           "migrations have created. If it does not find its names, mirror with --lower-case";
  }

  std::string json_summary(const std::string& error, bool is_derived) const {
    const char* failure = limit_.must_stop() ? "interrupted" : "failed";
    runtime::JsonWriter json;
    json.begin_object().field("end", error.empty() ? "complete" : failure).field("error", error);
    json.field("safe_to_switch", error.empty()).field("read", copied_.read).field("written", copied_.written);
    json.field("derived_tables", is_derived);
    json.field("filtered", copied_.filtered).field("duplicates", copied_.duplicates);
    json.field("failed", copied_.failed).field("waiting", copied_.waiting);
    json.field("seconds", std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count());
    if (copied_.tables.empty()) json.key("tables").begin_array().end_array();
    else write_table_progress(json, copied_.tables);
    json.key("different_tables").begin_array();
    for (const auto& table : verdict_.tables)
      if (is_unequal(table)) json.value(table.name);
    write_findings(json.end_array(), findings_);
    runtime::write_diagnostics(json.key("diagnostics"), log_->latest());
    return json.end_object().take();
  }

  const RunLimit& limit_;
  const std::vector<std::string> accepted_;  ///< the codes that the user has silenced
  const std::shared_ptr<runtime::DiagnosticLog> log_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  Copied copied_;
  tables::Verdict verdict_;
  tables::Findings findings_;
};

}  // namespace

void CutOverCommand::add_to(CLI::App& command) {
  auto* flag = command.add_flag("--cut-over", is_wanted,
                                "Wait until the source is quiet, catch up, verify, and seal the mirror; exit with 0 "
                                "only if it is safe to switch");
  flag->excludes("--restart", "--snapshot");
  add_time_flag(command, "--quiet-period", limits.quiet_period,
                "How long the source must not be written; by default 5s");
  add_time_flag(command, "--wait", limits.wait, "How long the cut-over waits for writes to end; by default 60s");
  for (const auto* name : {"--quiet-period", "--wait"}) command.get_option(name)->needs(flag);
}

core::Result<int> CutOverCommand::run(const Settings& settings, const MirrorArguments& arguments,
                                      const RuleFlags& rules, const RunLimit& limit,
                                      const RunMirror& run_mirror) const {
  FLEXI_TRY(const auto addresses, MirrorAddresses::of(arguments));
  if (!rules.resolve_subset(settings.data_dir, addresses).empty())
    return core::invalid_argument("a subset lacks rows, so it cannot be cut over: to copy all rows, use --no-rules");
  CutOverReport report(settings, addresses, limit);
  CutOverRequest request{addresses, settings.data_dir, arguments.once, limits, report.diagnostics()};
  request.silenced = settings.silence_warnings;
  request.catch_up = [&] { return report.catch_up(run_mirror); };
  request.compare = [&](std::chrono::milliseconds wait) {
    return compare_rows(addresses, rules, settings.data_dir, std::chrono::ceil<std::chrono::seconds>(wait));
  };
  request.review = std::bind_front(&CutOverReport::review, &report);
  request.notice = [](const std::string& text) { std::cerr << printable(text) << "\n"; };
  request.is_cancelled = [&limit] { return limit.must_stop(); };
  return report.finish(cut_over(request));
}

}  // namespace flexi::apps::cli
