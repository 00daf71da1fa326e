// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace flexi::tables {

/// The last change that a mirror has applied. A cursor row that is behind it shows that the database has lost commits.
/// Stored format: "OFFSET WRITER", or empty without a writer.
struct MirrorCheckpoint {
  std::int64_t offset = 0;
  std::string writer{};

  static MirrorCheckpoint parse(std::string_view text) {
    MirrorCheckpoint checkpoint{.writer = std::string(text.substr(text.find(' ') + 1))};
    std::from_chars(text.data(), text.data() + text.size(), checkpoint.offset);
    return checkpoint;
  }
  std::string str() const { return writer.empty() ? "" : std::to_string(offset) + " " + writer; }
};

}  // namespace flexi::tables
