// SPDX-License-Identifier: Apache-2.0
#pragma once

// Each copy keeps its state in a folder below `copies/`. The folder is named after the addresses without their options,
// and default consumer groups are named after the folder. Its file `identity` says which of the copies with that name
// owns it; the others get a suffix.

#include <optional>
#include <string>

#include "apps/copy/copy_record.hpp"

namespace flexi::apps {

inline constexpr const char* kCopyAction = "copy";

/// The folder of a copy that has run before, in this data folder.
std::optional<std::string> find_copy_folder(const std::string& data_dir,
                                            const services::broker::CustomActionOptions& copy,
                                            const CopyRecord& record);
/// Claims a folder for a copy that has none. A folder from before `identity` goes to the first copy that has its name.
core::Result<std::string> claim_copy_folder(const std::string& data_dir,
                                            const services::broker::CustomActionOptions& copy);
/// Makes the copy the owner of another's folder, atomically and durably. The folder keeps its name.
core::Result<void> reassign_copy_folder(const std::string& data_dir, const std::string& folder,
                                        const services::broker::CustomActionOptions& copy);

}  // namespace flexi::apps
