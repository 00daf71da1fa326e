// SPDX-License-Identifier: Apache-2.0
#include "engine/result_checks.hpp"

#include <algorithm>
#include <initializer_list>
#include <string>

namespace flexi::engine {

using core::Result;

namespace {

/// @param choice what silencing the warning would do
Result<void> fail_after(const runtime::DiagnosticLog& diagnostics, std::initializer_list<core::Code> codes,
                        const std::string& prefix, const std::string& choice) {
  for (const auto& found : diagnostics.latest()) {
    if (std::ranges::none_of(codes, [&found](core::Code code) { return code->name == found.code; })) continue;
    const auto remedy = found.remedy.empty() ? "" : found.remedy + "; ";
    return core::invalid_argument(prefix + found.problem + " (" + remedy + "to " + choice + ", add --silence " +
                                  found.code + ")");
  }
  return core::ok();
}

}  // namespace

Result<void> check_whole_source(const runtime::DiagnosticLog& diagnostics) {
  return fail_after(diagnostics,
                    {"file-unfinished"_code, "file-unreadable"_code, "pages-missed"_code, "records-lost"_code,
                     "rows-hidden"_code, "rows-read-again"_code, "source-missing"_code, "table-read-again"_code},
                    "the result may not be the source's whole content: ", "accept that");
}

Result<void> check_harmless(const runtime::DiagnosticLog& diagnostics) {
  return fail_after(diagnostics,
                    {"columns-unrelated"_code, "ids-reassigned"_code, "references-hidden"_code, "rows-orphaned"_code},
                    "", "replace the content anyway");
}

Result<void> check_empty_result(const runtime::DiagnosticLog& diagnostics) {
  return fail_after(diagnostics, {"field-never-found"_code},
                    "every row was filtered, probably because of a misspelled field: ", "accept an empty result");
}

Result<void> check_exact_values(const runtime::DiagnosticLog& diagnostics) {
  return fail_after(diagnostics, {"json-member-dropped"_code, "time-zone-dropped"_code, "value-rounded"_code},
                    "the rows are not kept, because they differ from the source's: ", "accept that");
}

}  // namespace flexi::engine
