// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "core/source.hpp"

namespace flexi::apps {

struct SourceReading {
  std::function<core::Result<void>(const core::Record&, const core::Origin&)> visit;
  std::uint64_t limit = UINT64_MAX;  ///< of records
  std::function<void(const std::string&)> warn{};
};

/// Reads what a source has now, on this thread, and changes no position. @return invalid_argument if it cannot be peeked
core::Result<void> read_source(const std::string& url, const SourceReading& reading);

}  // namespace flexi::apps
