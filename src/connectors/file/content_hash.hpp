// SPDX-License-Identifier: Apache-2.0
#pragma once

// XXH3, 64 bits. The results are stored.

#include <cstdint>
#include <memory>
#include <string_view>

namespace flexi::connectors::file {

std::uint64_t fingerprint(std::string_view bytes, std::uint64_t seed = 0);

/// The fingerprint of bytes that arrive in pieces.
class ContentHash {
 public:
  ContentHash();
  ~ContentHash();
  void add(std::string_view bytes);
  /// @param more bytes that follow, without being added
  std::uint64_t digest(std::string_view more = {}) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace flexi::connectors::file
