// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/copy/copy_record.hpp"

namespace flexi::apps {

struct SavedCopy {
  std::string id, folder;
  CopyRecord record{};  ///< empty if no run of this release has described it
  core::Timestamp last_run{};
  std::uintmax_t bytes = 0;
  std::optional<std::int64_t> waiting{}, failed{};  ///< none: the folder has the format of an earlier release
};

/// The copies of a data folder, least recently run first. Nothing is changed or migrated.
/// @param is_wanted empty: all are
std::vector<SavedCopy> list_saved_copies(const std::string& data_dir,
                                         const std::function<bool(const CopyRecord&)>& is_wanted = {});
/// @param force also if messages would be lost
/// @return conflict if it is running, or has messages and `force` is false
core::Result<void> remove_saved_copy(const SavedCopy& copy, bool force);

}  // namespace flexi::apps
