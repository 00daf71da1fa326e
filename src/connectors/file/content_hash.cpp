// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/content_hash.hpp"

#include <xxhash.h>
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>  // the same results, with the widest vectors that the processor has
#endif

#include <new>

namespace flexi::connectors::file {

std::uint64_t fingerprint(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

struct ContentHash::State {
  State() {
    if (!xxh) throw std::bad_alloc();
  }
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> xxh{XXH3_createState(), XXH3_freeState};
};

ContentHash::ContentHash() : state_(std::make_unique<State>()) { XXH3_64bits_reset(state_->xxh.get()); }
ContentHash::~ContentHash() = default;

void ContentHash::add(std::string_view bytes) { XXH3_64bits_update(state_->xxh.get(), bytes.data(), bytes.size()); }

std::uint64_t ContentHash::digest(std::string_view more) const {
  const State copy;
  XXH3_copyState(copy.xxh.get(), state_->xxh.get());
  XXH3_64bits_update(copy.xxh.get(), more.data(), more.size());
  return XXH3_64bits_digest(copy.xxh.get());
}

}  // namespace flexi::connectors::file
