// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "apps/mirror/mirror_addresses.hpp"
#include "core/source.hpp"

namespace flexi::apps {

/// What a mirror would do.
struct MirrorPlan {
  enum class Target { missing, empty, has_rows };
  core::SourcePlan source{};
  std::map<std::string, Target> targets{};  ///< by the source's table
  bool creates_tables = false;

  /// Has no side effects.
  static core::Result<MirrorPlan> of(const MirrorAddresses& addresses);
};

/// Connects to both sides for tables::check_pairing().
core::Result<void> check_pairing(const MirrorAddresses& addresses);

/// A warning for each pattern that matches no table.
core::Result<std::vector<std::string>> find_unmatched_patterns(tables::Database& source,
                                                               const tables::Selection& selection);
/// Those, and what the destination's probe objects to.
core::Result<std::vector<std::string>> find_mirror_warnings(const MirrorAddresses& addresses);

}  // namespace flexi::apps
