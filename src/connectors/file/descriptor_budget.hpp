// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/resource.h>

#include <algorithm>

namespace flexi::connectors::file {

/// Raises the process's limit.
/// @return the descriptors below which followed files stay open, which leaves half of them to connections
inline int descriptor_budget() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  if (const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
      ::setrlimit(RLIMIT_NOFILE, &raised) == 0)
    limit = raised;
  return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, 1 << 20) / 2);
}

}  // namespace flexi::connectors::file
