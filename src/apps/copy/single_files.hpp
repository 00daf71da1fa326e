// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/copy/copy.hpp"
#include "apps/copy/copy_addresses.hpp"
#include "connectors/file/single_file.hpp"
#include "pipeline/spec.hpp"

namespace flexi::apps {

/// The destinations of a copy that name one binary file. A server has no end to wait for, and writes several files to
/// the same address.
class SingleFiles {
 public:
  /// Where their records wait, in a copy's state folder.
  static std::string staging_folder(const std::string& state_folder) { return state_folder + "/staged"; }
  static bool has_staged_records(const std::string& state_folder);

  static core::Result<SingleFiles> open(const CopyAddresses& addresses, const std::string& state_folder,
                                        const CopyObserver& observer);
  void replace_destinations(pipeline::FlowSpec& flow) const;
  /// After the flow has stopped.
  core::Result<void> finish(const Copied& copied, const CopyObserver& observer) const;

 private:
  /// For each destination; null: it is of another kind.
  std::vector<std::shared_ptr<connectors::file::SingleFile>> files_;
};

}  // namespace flexi::apps
