// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "apps/config/settings.hpp"

namespace flexi::apps::cli {

/// Saves the data folder in one file, and says what is elsewhere.
int backup_data(const Settings& settings, const std::string& file);

/// Makes a data folder from such a file.
/// @param queued keep or park: what becomes of the messages in its queue; empty: a person is asked, a script keeps them
int restore_data(const Settings& settings, const std::string& file, const std::string& queued);

}  // namespace flexi::apps::cli
