// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "apps/copy/copy.hpp"

namespace flexi::apps {

/// Passes on what a flow of `copy --replace` reports, with the paths that its user has named.
struct StagedReports {
  std::map<std::string, std::string> shown_paths{};  ///< by the staging path

  std::string shown(std::string text) const;
  core::Result<Copied> shown(core::Result<Copied> copied) const;
  /// It has its own log of diagnostics.
  CopyObserver wrap(const CopyObserver& outer) const;
};

/// Fails after a warning that rows of the source may be missing or repeated, unless that is silenced.
core::Result<void> check_whole_source(const runtime::DiagnosticLog& diagnostics);
/// Fails after a warning that replacing would harm data, unless that is silenced.
core::Result<void> check_harmless(const runtime::DiagnosticLog& diagnostics);
/// Fails if a filter may have dropped every row by mistake, unless its warning is silenced.
core::Result<void> check_empty_result(const runtime::DiagnosticLog& diagnostics);

}  // namespace flexi::apps
