// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/rotation_index.hpp"

#include <chrono>
#include <filesystem>

#include "connectors/file/file_names.hpp"

namespace flexi::connectors::file {

std::vector<std::string> RotationIndex::rotated_from(const std::string& path, core::Timestamp written_at) {
  constexpr std::chrono::milliseconds kFileClockTick{20};
  const auto folder = path.substr(0, path.rfind('/') + 1), name = path.substr(folder.size());
  const std::lock_guard lock(mutex_);
  auto& listing = folders_[folder];
  if (listing.at < written_at + kFileClockTick) {
    listing = {.at = std::chrono::system_clock::now()};
    std::error_code error;
    for (std::filesystem::directory_iterator entry(folder + ".", error), end; !error && entry != end;
         entry.increment(error))
      listing.names.insert(entry->path().filename());
  }
  std::vector<std::string> paths;
  for (auto other = listing.names.upper_bound(name); other != listing.names.end() && other->starts_with(name); ++other)
    if (is_rotation_of(name, *other)) paths.push_back(folder + *other);
  return paths;
}

}  // namespace flexi::connectors::file
