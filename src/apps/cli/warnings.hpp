// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <vector>

#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::apps::cli {

/// On standard error, in place of any progress line.
void print_diagnostic(const runtime::LoggedDiagnostic& diagnostic);
std::shared_ptr<runtime::DiagnosticLog> printing_diagnostic_log(std::vector<std::string> silenced);
/// For output that concerns several actions.
runtime::LoggedDiagnostic naming_its_action(runtime::LoggedDiagnostic diagnostic);
/// The member `diagnostics` of an answer, without counts and times.
std::vector<runtime::LoggedDiagnostic> read_diagnostics(const boost::json::object& answer);

/// The command `warnings`.
/// @param code empty: all
/// @return an ExitCode
int explain_warnings(const std::string& code, bool as_json);

}  // namespace flexi::apps::cli
