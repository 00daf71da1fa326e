// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "apps/config/settings.hpp"
#include "apps/flows/adapters/job_destination.hpp"

namespace flexi::apps {

/// Serves what the settings' role has until SIGINT or SIGTERM, then stops cleanly. Everything in one process and one
/// service alone are the same composition.
/// @param settings validated ones
/// @param load reads the settings once more, for who changes them meanwhile
/// @return the exit code
int serve(const Settings& settings, std::function<LoadedSettings()> load, RunJob run_job);

}  // namespace flexi::apps
