// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/staged_reports.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

namespace flexi::apps {

std::string StagedReports::shown(std::string text) const {
  for (const auto& [staged, path] : shown_paths)
    for (auto at = text.find(staged); at != text.npos; at = text.find(staged, at + path.size()))
      text.replace(at, staged.size(), path);
  return text;
}

core::Result<Copied> StagedReports::shown(core::Result<Copied> copied) const {
  auto& failure = copied ? copied.value().failure : copied.error().message;
  failure = shown(failure);
  if (copied)
    for (auto& reason : copied.value().reasons) reason = shown(reason);
  return copied;
}

CopyObserver StagedReports::wrap(const CopyObserver& outer) const {
  const auto forward = [*this, log = outer.diagnostics](const runtime::LoggedDiagnostic& found) {
    if (const auto code = core::Code::find(found.code))
      log->accept({*code, shown(found.problem), shown(found.remedy), shown(found.subject), found.action});
  };
  auto inner = outer;
  inner.diagnostics = std::make_shared<runtime::DiagnosticLog>(forward, outer.diagnostics->silenced());
  inner.notice = [*this, notice = outer.notice](std::string_view text) { notice(shown(std::string(text))); };
  if (!outer.failure) return inner;
  inner.failure = [*this, failure = outer.failure](core::Error error) {
    error.message = shown(error.message);
    failure(error);
  };
  return inner;
}

core::Result<void> check_whole_source(const runtime::DiagnosticLog& diagnostics) {
  const std::array doubts{"file-unfinished"_code, "file-unreadable"_code, "pages-missed"_code,    "records-lost"_code,
                          "rows-read-again"_code, "source-missing"_code,  "table-read-again"_code};
  for (const auto& found : diagnostics.latest())
    if (std::ranges::any_of(doubts, [&found](core::Code code) { return code->name == found.code; }))
      return core::invalid_argument("the result may not be the source's whole content: " + found.problem +
                                    " (to accept that, add --silence " + found.code + ")");
  return core::ok();
}

core::Result<void> check_harmless(const runtime::DiagnosticLog& diagnostics) {
  const std::array harms{"columns-unrelated"_code, "ids-reassigned"_code, "references-hidden"_code,
                         "rows-orphaned"_code};
  for (const auto& found : diagnostics.latest())
    if (std::ranges::any_of(harms, [&found](core::Code code) { return code->name == found.code; }))
      return core::invalid_argument(found.problem + " (to replace the content anyway, add --silence " + found.code +
                                    ")");
  return core::ok();
}

core::Result<void> check_empty_result(const runtime::DiagnosticLog& diagnostics) {
  for (const auto& found : diagnostics.latest())
    if (found.code == "field-never-found"_code->name)
      return core::invalid_argument("every row was filtered, probably because of a misspelled field: " + found.problem +
                                    " (to accept an empty result, add --silence " + found.code + ")");
  return core::ok();
}

}  // namespace flexi::apps
