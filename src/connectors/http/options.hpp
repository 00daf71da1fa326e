// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "expressions/path.hpp"
#include "runtime/config/options.hpp"

namespace flexi::connectors::http {

struct Options {
  std::chrono::milliseconds every{0};
  std::string poll = "auto", format = "auto";
  std::string items{}, cursor{}, cursor_param{}, page_param{}, offset_param{};
  bool items_optional = false;
  std::int64_t max_empty_pages = 20, max_page_bytes = 16 << 20;
  std::optional<expressions::Path> items_path{}, cursor_path{};  ///< set by compile()

  void describe(runtime::OptionVisitor& v);
  /// @return invalid_argument that names the option
  core::Result<void> compile();

  bool polls() const { return every.count() > 0; }
  bool polls_last_page() const { return polls() && (poll == "last" || (poll == "auto" && !cursor_param.empty())); }
  bool polls_all_pages() const { return polls() && !polls_last_page(); }
  bool is_numbered() const { return !page_param.empty() || !offset_param.empty(); }
  /// The query parameter that selects a page. Empty: pages have URLs.
  std::string parameter() const { return cursor_param + page_param + offset_param; }
};

}  // namespace flexi::connectors::http
