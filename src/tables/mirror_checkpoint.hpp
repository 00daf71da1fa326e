// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace flexi::tables {

/// The last change that a mirror has applied. A cursor row that is behind it shows that the database has lost commits.
/// Stored format: "OFFSET WRITER", or empty without a writer. A second line, if any, has drivers::changes::RowSamples.
struct MirrorCheckpoint {
  std::int64_t offset = 0;
  std::string writer{};

  static MirrorCheckpoint parse(std::string_view text) {
    text = text.substr(0, text.find('\n'));
    MirrorCheckpoint checkpoint{.writer = std::string(text.substr(text.find(' ') + 1))};
    std::from_chars(text.data(), text.data() + text.size(), checkpoint.offset);
    return checkpoint;
  }
  static std::string_view samples_of(std::string_view text) {
    const auto line_end = text.find('\n');
    return line_end == text.npos ? "" : text.substr(line_end + 1);
  }
  /// For a cursor row that is behind.
  /// @param acceptance SQL that advances that row
  static std::string lost_changes_message(const std::string& cause, const std::string& acceptance) {
    return "the mirror has lost changes that were applied: " + cause +
           ". Use --restart. In a server, first let the backlog drain, then use `flexiconnect sources reset`. Without "
           "create=yes, empty the mirror's tables before the restart or reset. To let it drain, run: " +
           acceptance;
  }

  std::string str(const std::string& samples) const {
    return writer.empty() ? "" : std::to_string(offset) + " " + writer + (samples.empty() ? "" : "\n" + samples);
  }
};

}  // namespace flexi::tables
