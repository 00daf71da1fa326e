// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "apps/copy/copy_state.hpp"
#include "apps/copy/single_files.hpp"

namespace flexi::apps {

struct CopyOutcome {
  Copied copied;
  std::string checkpoint{};  ///< of the source
  bool has_started = true;   ///< false: it ended during the FirstRunCheck
  std::optional<core::Error> mistake{};
};

/// Runs the copy's flow on the journal in its folder, until it ends.
core::Result<CopyOutcome> run_copy(const Settings& settings, const CopyRequest& request, const CopyAddresses& addresses,
                                   const CopyState& state, const SingleFiles& files, const CopyObserver& observer);

}  // namespace flexi::apps
