// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/timestamp.hpp"

namespace flexi::connectors::file {

/// Finds the rotated files of many outputs with one listing of each folder.
/// Lifetime/threads: any thread, but clear() runs alone
class RotationIndex {
 public:
  /// @param written_at when the output's journal last changed; an older listing is not used
  std::vector<std::string> rotated_from(const std::string& path, core::Timestamp written_at);
  void clear() { folders_.clear(); }

 private:
  struct Listing {
    core::Timestamp at{};
    std::set<std::string> names{};
  };
  std::mutex mutex_;
  std::map<std::string, Listing> folders_;
};

}  // namespace flexi::connectors::file
