// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/content_hash.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace flexi::connectors::file {

std::uint64_t fingerprint(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

struct ContentHash::State {
  XXH3_state_t xxh{};
};

ContentHash::ContentHash() : state_(std::make_unique<State>()) { XXH3_64bits_reset(&state_->xxh); }
ContentHash::~ContentHash() = default;

void ContentHash::add(std::string_view bytes) { XXH3_64bits_update(&state_->xxh, bytes.data(), bytes.size()); }

std::uint64_t ContentHash::digest(std::string_view more) const {
  auto copy = state_->xxh;
  XXH3_64bits_update(&copy, more.data(), more.size());
  return XXH3_64bits_digest(&copy);
}

}  // namespace flexi::connectors::file
