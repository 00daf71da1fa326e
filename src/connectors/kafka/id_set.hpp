// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <string_view>
#include <utility>

namespace flexi::connectors::kafka {

/// 128 bits of an id's hash, so that sets of ids need no allocation per entry.
using IdDigest = std::pair<std::uint64_t, std::uint64_t>;
using IdSet = boost::unordered_flat_set<IdDigest>;

inline IdDigest digest_of(std::string_view id) {
  const auto hash = XXH3_128bits(id.data(), id.size());
  return {hash.high64, hash.low64};
}

}  // namespace flexi::connectors::kafka
