// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: RFC 5424 section 6, RFC 3164 section 4.1

#include <optional>
#include <string>
#include <string_view>

#include "core/request.hpp"

namespace flexi::formats::logs {

/// The views are into the text. An empty one is missing.
struct SyslogLine {
  int priority = -1;  ///< negative: it has none, as in a file that a syslog daemon wrote
  std::optional<core::Timestamp> time{};
  std::string_view host{}, app{}, pid{}, message_id{}, message{};
  std::string structured_data{};  ///< a JSON object
  /// Its host and tag may be the first words of a sentence, as in "TIME Connection refused: retry"
  bool may_be_prose = false;

  /// A time without year and zone is taken as local, in the year that is nearest to `now`.
  /// @param text UTF-8
  /// @return none if it is no syslog
  static std::optional<SyslogLine> parse(std::string_view text, core::Timestamp now);
  void append_json(std::string& out) const;
};

}  // namespace flexi::formats::logs
