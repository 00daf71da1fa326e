// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "formats/record_parser.hpp"

namespace flexi::formats {

/// A longer entry is split, so that a file without entry starts is not held in memory.
inline constexpr std::size_t kMaxEntryBytes = 1 << 20;

/// Decides which further lines belong to one entry.
class EntryLines {
 public:
  /// @param by_time as for make_multiline_parser()
  bool continues_with(std::string_view line, bool by_time) const;
  /// For each line of the entry, also the first.
  void add(std::string_view line);

 private:
  /// Of its first line. An entry without a time takes only a trace, or a file without times would be one entry.
  std::optional<bool> has_time_;
  bool awaits_exception_ = false;  ///< Python names it after the frames, and it may have any name
};

/// Joins the lines of each stream of a container.
/// @param lines yields objects that begin with time, stream and message, also for blank lines
std::unique_ptr<RecordParser> make_container_entries(std::unique_ptr<RecordParser> lines, bool by_time);

}  // namespace flexi::formats
