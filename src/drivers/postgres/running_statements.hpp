// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/lock_check.hpp"

namespace flexi::drivers::postgres {

/// What a connection has sent since it last had all its answers.
struct RunningStatements {
  static constexpr std::size_t kMaxTexts = 64;

  bool is_autocommit = false, has_commit = false;
  std::vector<std::string> texts{};  ///< their beginnings; only where the backend's process id is unknown
  std::string lock{};                ///< the last that they were found to wait for

  void add_text(std::string_view sql) {
    const auto text = sql.substr(0, WaitingSession::kStatementBytes);
    if (texts.size() < kMaxTexts && std::ranges::find(texts, text) == texts.end()) texts.emplace_back(text);
  }
  bool may_be_committing() const { return has_commit || (is_autocommit && lock.empty()); }
};

}  // namespace flexi::drivers::postgres
