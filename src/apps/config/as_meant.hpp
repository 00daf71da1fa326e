// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/config/settings.hpp"

namespace flexi::apps {

/// Puts settings that were read into the form that the program works with: a listening address
/// with a port ("localhost": with that of this service).
/// @param defaults those of the same role and profile
void read_as_meant(Settings& settings, const Settings& defaults);

}  // namespace flexi::apps
