// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "runtime/text/json_scanner.hpp"

namespace flexi::connectors::tcp {

/// Splits a stream into lines or JSON values. Only separators are dropped: what is malformed or too long is passed on
/// with a defect.
class Splitter {
 public:
  enum class Format { lines, json };
  using Emit = std::function<void(std::string_view value, std::string_view defect)>;

  Splitter(Format format, std::size_t max_bytes, Emit emit)
      : format_(format), max_bytes_(max_bytes), emit_(std::move(emit)) {}

  /// Removes the complete messages.
  /// @param input starts with what the last call has left
  void split(std::string_view& input, bool has_ended);

 private:
  // These return how many bytes they have used; 0: the message is not complete.
  std::size_t take_line(std::string_view input, bool has_ended);
  std::size_t take_json(std::string_view input, bool has_ended);
  std::size_t take_excess(std::string_view input);
  std::size_t find(std::string_view input, std::string_view separator);
  void emit_json(std::string_view text);

  Format format_;
  std::size_t max_bytes_;
  Emit emit_;
  runtime::JsonFrames frames_;
  std::size_t searched_ = 0;   ///< no separator starts before this offset
  bool is_in_excess_ = false;  ///< the input continues a message that is too long
  std::string compact_;
};

}  // namespace flexi::connectors::tcp
