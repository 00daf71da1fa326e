// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rotated files of a log, in the order in which they were written.
//
// Modification times alone do not give that order. The kubelet, and logrotate with `delaycompress`, compress a file at
// the next rotation, so it may look newer than its successor.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "connectors/file/file_names.hpp"

namespace flexi::connectors::file {

/// Lists each folder once, as long as it does not change.
class RotatedFiles {
 public:
  /// Oldest first. A file that is being compressed appears only in its uncompressed form.
  /// @param log an absolute path
  std::vector<ListedFile> of(const std::string& log);

 private:
  struct Listing {
    std::uint64_t stamp = 0;  ///< of the folder, before it was listed
    std::vector<std::string> sorted_names{};
  };
  const Listing& listing_of(const std::string& folder);

  std::map<std::string, Listing> folders_;
};

}  // namespace flexi::connectors::file
