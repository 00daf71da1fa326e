// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/log_extras.hpp"

#include "runtime/text/json.hpp"

namespace flexi::stores::sqlite {

std::string write_extras(const core::LogEntry& entry) {
  std::string column;
  for (const auto& [name, text, extra] : core::kLogTexts)
    if (extra && !(entry.*text).empty()) column += (column.empty() ? "{" : ",") + written_extra(name, entry.*text);
  return column.empty() ? column : column + "}";
}

void read_extras(std::string_view column, core::LogEntry& entry) {
  if (column.empty()) return;
  const auto texts = runtime::JsonObject::parse(column);
  if (!texts) return;  // a file from elsewhere must not keep the entry from being read
  for (const auto& [name, text, extra] : core::kLogTexts) {
    if (!extra) continue;
    if (auto found = texts.value().string(name); found && found.value()) entry.*text = std::move(*found.value());
  }
}

std::string written_extra(std::string_view name, std::string_view text) {
  return runtime::JsonWriter().key(name).value(text).take();
}

std::string listed_extra(std::string_view name, std::string_view text) {
  return std::string(name).append("=").append(text);
}

}  // namespace flexi::stores::sqlite
