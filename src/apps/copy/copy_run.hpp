// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/copy/copy_state.hpp"

namespace flexi::apps {

struct CopyOutcome {
  Copied copied;
  std::string checkpoint{};  ///< of the source
};

/// Runs the copy's flow on the journal in its folder, until it ends.
core::Result<CopyOutcome> run_copy(const Settings& settings, const CopyRequest& request, const CopyAddresses& addresses, const CopyState& state,
                                   const CopyObserver& observer);

}  // namespace flexi::apps
