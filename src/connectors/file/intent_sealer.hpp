// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "connectors/file/content_hash.hpp"
#include "connectors/file/intent.hpp"

namespace flexi::connectors::file {

/// Computes an intent's size and checksums while its text grows, and is still in the processor's cache.
class IntentSealer {
 public:
  /// @param intent outlives it
  explicit IntentSealer(Intent& intent);

  /// After each record.
  /// @param text the batch so far
  void add(std::string_view text, std::size_t records, std::uint64_t last_offset) {
    while (block_end_ < text.size()) close_block(text);
    complete_ = {records, text.size(), last_offset};
  }
  void finish(std::string_view text);

 private:
  void close_block(std::string_view text);

  Intent& intent_;
  ContentHash hash_;
  Prefix complete_;
  std::size_t block_begin_ = 0, block_end_;
};

}  // namespace flexi::connectors::file
