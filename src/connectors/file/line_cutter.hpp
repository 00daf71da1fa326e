// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

/// How a text was saved.
struct TextForm {
  runtime::TextStart start{};
  char end = '\n';  ///< of a line, but for the carriage return before it
  /// @param whole whether all of the text is in `head`, or at least so much of it as to tell its line ends by
  static TextForm of(std::string_view head, bool whole);
};

/// Cuts what was read into its lines, as they were before somebody saved them: without byte-order mark and end, UTF-16 as UTF-8, without the zero bytes that
/// a log has before its next line when it was emptied and its writer went on where he was.
/// Lifetime/threads: one thread
class LineCutter {
 public:
  static constexpr std::size_t kMostBytes = std::size_t{64} << 20;
  /// @param offset from where on the text is given
  LineCutter(TextForm form, std::int64_t offset);

  void add(std::string_view bytes);
  /// @param line  valid until the next call of add() or next()
  /// @param ended nothing more comes: the last line may lack its end
  /// @return whether there was one; invalid_argument where it is too long, or no UTF-16
  core::Result<bool> next(std::string_view& line, bool ended);
  /// Where the last line ended in the file, and what stood there: valid until add().
  std::int64_t offset() const { return offset_; }
  std::string_view raw() const { return std::string_view(text_).substr(line_, begin_ - line_); }

 private:
  std::size_t find_end() const;
  const TextForm form_;
  std::size_t mark_left_;  ///< of the byte-order mark
  std::string text_, decoded_;
  std::size_t line_ = 0, begin_ = 0, searched_ = 0;
  std::int64_t offset_;
};

}  // namespace flexi::connectors::file
