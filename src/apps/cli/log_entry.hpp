// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::apps::cli {

/// A log entry in a response of the server.
struct ListedEntry {
  /// None unless the text is a JSON object.
  static std::optional<ListedEntry> parse(std::string_view json);

  std::string id() const;
  std::string created_at() const;
  /// For people, and safe for a terminal.
  std::string line() const;

  boost::json::object members;
  std::string original;  ///< its JSON on one line, with the numbers as they were written
};

}  // namespace flexi::apps::cli
