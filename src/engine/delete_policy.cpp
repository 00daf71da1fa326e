// SPDX-License-Identifier: Apache-2.0
#include "engine/delete_policy.hpp"

#include "runtime/text/murmur.hpp"

namespace flexi::engine {

std::string settings_digest(const SyncInput& input, std::span<const rows::Column> columns) {
  auto settings = input.settings;
  for (const auto& column : columns) settings += "\n" + column.name + " " + column.native_type;
  return std::to_string(runtime::murmur64(settings));
}

bool DeletePolicy::is_followed() const {
  const auto& last = survey.state;
  if (input.cursor.empty() || survey.rows == 0 || last.key.empty() || !last.origin.is_same(input.origin)) return false;
  // If the same command has found no position, the cursor's values cannot be followed.
  return last.is_followed || (can_follow && last.settings != settings_digest(input, source.columns));
}

bool DeletePolicy::has_new_rules() const {
  const auto& last = survey.state;
  if (!last.rules.empty()) return last.rules != input.rules;
  if (input.rules == kNoRules) return false;
  // 0.5.0 has stored one digest of the rules and the columns. It can still be recognised if columns were appended.
  for (std::size_t count = 0; count <= source.columns.size(); ++count)
    if (last.settings == settings_digest(input, std::span(source.columns).first(count))) return false;
  return true;
}

AbsentRows DeletePolicy::of_full_read() const {
  if (options.keeps_rows) return AbsentRows::keep;
  if (options.finds_deletes || !is_followed()) return AbsentRows::remove;
  if (!has_new_rules()) return AbsentRows::keep;
  return options.is_forced ? AbsentRows::remove : AbsentRows::refuse;
}

}  // namespace flexi::engine
