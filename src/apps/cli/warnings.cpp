// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/warnings.hpp"

#include <unistd.h>

#include <iostream>
#include <utility>

#include "apps/client/exchange.hpp"
#include "apps/config/warning_codes.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps::cli {

void print_diagnostic(const runtime::LoggedDiagnostic& diagnostic) {
  std::cerr << (::isatty(STDERR_FILENO) != 0 ? "\r\x1b[K" : "") + printable(diagnostic.line()) + "\n";
}

std::shared_ptr<runtime::DiagnosticLog> printing_diagnostic_log(std::vector<std::string> silenced) {
  return std::make_shared<runtime::DiagnosticLog>(print_diagnostic, std::move(silenced));
}

runtime::LoggedDiagnostic naming_its_action(runtime::LoggedDiagnostic diagnostic) {
  if (!diagnostic.action.empty())
    diagnostic.subject.insert(0, "actions." + diagnostic.action + (diagnostic.subject.empty() ? "" : ": "));
  return diagnostic;
}

std::vector<runtime::LoggedDiagnostic> read_diagnostics(const boost::json::object& answer) {
  std::vector<runtime::LoggedDiagnostic> diagnostics;
  for (const auto& entry : list(answer, "diagnostics")) {
    const auto& row = entry.as_object();
    diagnostics.push_back({.code = text(row, "code"),
                           .severity = text(row, "severity") == "note" ? core::Severity::note : core::Severity::warning,
                           .action = text(row, "action"),
                           .subject = text(row, "subject"),
                           .problem = text(row, "problem"),
                           .remedy = text(row, "remedy")});
  }
  return diagnostics;
}

int explain_warnings(const std::string& code, bool as_json) {
  if (!code.empty() && !core::Code::find(code)) return report(core::not_found(unknown_warning_code(code)));
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& [name, severity, repeat, meaning, remedy] : core::all_conditions()) {
    if (!code.empty() && name != code) continue;
    json.begin_object().field("code", name).field("severity", core::to_string(severity));
    json.field("meaning", meaning).field("remedy", remedy).end_object();
    if (!as_json)
      std::cout << name << " (" << core::to_string(severity) << ")\n  " << meaning << "\n  " << remedy << "\n";
  }
  if (as_json) std::cout << json.end_array().take() << "\n";
  return exit_ok;
}

}  // namespace flexi::apps::cli
