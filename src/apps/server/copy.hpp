// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"

namespace flexi::apps {

/// How far a copy is.
struct Copied {
  std::uint64_t taken = 0;      ///< messages that came from the source
  std::int64_t waiting = 0;     ///< of them those that are not delivered yet
  std::int64_t failed = 0;      ///< dead letters, of earlier runs too
  bool ended = false;           ///< the source has no more, and nothing waits
  std::string source_failure{};  ///< why the source can't be read at the moment
};

/// Moves messages from one source to some destinations through a queue of its own, below the data folder, until the source ends or a
/// signal comes. The same again goes on where this one stopped.
/// @param tell called every second, and once at the end
core::Result<Copied> copy(Settings settings, const std::string& from, const std::vector<std::string>& to, const std::function<void(const Copied&)>& tell);
/// Where that queue is.
std::string copy_folder(const Settings& settings, const std::string& from, const std::vector<std::string>& to);

}  // namespace flexi::apps
