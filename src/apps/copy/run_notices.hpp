// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a copy says about where it starts, and about a run that has read nothing. Each notice claims only what the run
// has checked.

#include "apps/copy/repeated_run.hpp"

namespace flexi::apps {

void announce_start(RunStart start, const CopyState& state, const CopyAddresses& addresses, const CopyRequest& request,
                    const CopyObserver& observer);
void announce_end(RunStart start, const Copied& copied, const CopyAddresses& addresses, const CopyRequest& request,
                  const CopyObserver& observer);

}  // namespace flexi::apps
