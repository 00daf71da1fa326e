// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace flexi::runtime {

/// MurmurHash64A on a little-endian machine. Stored digests depend on it.
inline std::uint64_t murmur64(std::string_view bytes, std::uint64_t seed = 0) {
  constexpr std::uint64_t kMultiplier = 0xc6a4a7935bd1e995ULL;
  const auto mix = [](std::uint64_t value) { return value ^ (value >> 47); };
  std::uint64_t hash = seed ^ (bytes.size() * kMultiplier);
  for (std::uint64_t word = 0; bytes.size() >= 8; bytes.remove_prefix(8)) {
    std::memcpy(&word, bytes.data(), 8);
    hash = (hash ^ mix(word * kMultiplier) * kMultiplier) * kMultiplier;
  }
  if (std::uint64_t word = 0; !bytes.empty()) {
    std::memcpy(&word, bytes.data(), bytes.size());
    hash = (hash ^ word) * kMultiplier;
  }
  return mix(mix(hash) * kMultiplier);
}

/// The hash in the names of copy folders and long queues. It equals libstdc++'s std::hash, which made the first such
/// names, on any standard library.
inline std::uint64_t name_hash(std::string_view name) { return murmur64(name, 0xc70f6907); }

}  // namespace flexi::runtime
