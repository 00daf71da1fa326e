// SPDX-License-Identifier: Apache-2.0
#pragma once

// Each copy keeps its state in a folder below `copies/`. The folder is named after the addresses without their options, and default consumer groups
// are named after the folder. Its file `identity` says which of the copies with that name owns it; the others get a suffix.

#include <string>

#include "core/result.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

inline constexpr const char* kCopyAction = "copy";

/// Finds the folder of a copy, or claims one. A folder from before `identity` goes to the first copy that has its name.
core::Result<std::string> claim_copy_folder(const std::string& data_dir, const services::broker::CustomActionOptions& copy);

}  // namespace flexi::apps
