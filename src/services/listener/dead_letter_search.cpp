// SPDX-License-Identifier: Apache-2.0
#include "services/listener/dead_letter_search.hpp"

#include <algorithm>
#include <map>

#include "core/timestamp.hpp"
#include "runtime/text/json.hpp"

namespace flexi::services::listener {

namespace {

constexpr unsigned kGroupingPage = 500;
constexpr std::size_t kMaxGroups = 200;

struct LetterGroup {
  std::string action, cause, newest_id, newest_reason;
  core::Timestamp first_at, last_at;
  std::int64_t count = 0;
};

std::string groups_json(std::vector<LetterGroup> groups) {
  std::ranges::stable_sort(groups, std::greater(), &LetterGroup::count);
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& group : groups) {
    json.begin_object().field("action", group.action).field("reason", group.cause).field("count", group.count);
    json.field("first_at", core::to_rfc3339(group.first_at)).field("last_at", core::to_rfc3339(group.last_at));
    json.field("last_id", group.newest_id).field("last_reason", group.newest_reason).end_object();
  }
  return json.end_array().take();
}

}  // namespace

core::awaitable<core::Result<core::DeadLetterPage>> find_dead_letters(core::DeadLetters& letters,
                                                                      DeadLetterFilter filter, unsigned limit,
                                                                      std::string cursor, core::CallContext context) {
  for (const auto budget = context.limited_to(context.remaining() / 2);;) {
    FLEXI_CO_TRY(auto page, co_await letters.list(limit, cursor, context));
    std::erase_if(page.letters, [&filter](auto& letter) {
      return !core::is_selected(filter.action, filter.reason, letter.action, letter.reason);
    });
    if (!page.letters.empty() || page.next.empty() || budget.expired()) co_return page;
    cursor = page.next;
  }
}

core::awaitable<core::Result<core::Reply>> group_dead_letters(core::DeadLetters& letters, std::string action,
                                                              core::CallContext context) {
  const auto budget = context.limited_to(context.remaining() / 2);
  std::vector<LetterGroup> groups;
  std::map<std::pair<std::string, std::string>, std::size_t> index;
  std::string cursor, missing;
  do {
    FLEXI_CO_TRY(const auto page, co_await letters.list(kGroupingPage, cursor, context));
    for (const auto& letter : page.letters) {
      if (!core::is_selected(action, {}, letter.action, {})) continue;
      const std::pair key(letter.action, core::cause_of(letter.reason));
      if (!index.contains(key) && groups.size() == kMaxGroups) {
        missing = "only the newest " + std::to_string(kMaxGroups) + " groups are shown";
        continue;
      }
      const auto [entry, is_new] = index.try_emplace(key, groups.size());
      if (is_new)
        groups.push_back({.action = key.first,
                          .cause = key.second,
                          .newest_id = letter.id.str(),
                          .newest_reason = letter.reason,
                          .first_at = letter.dead_at,
                          .last_at = letter.dead_at});
      groups[entry->second].count += 1;
      groups[entry->second].first_at = letter.dead_at;
    }
    if (!page.missing.empty()) missing = page.missing;
    cursor = page.next;
  } while (!cursor.empty() && !budget.expired());
  if (!cursor.empty()) missing = "only the newest were counted in the time allowed";
  co_return core::Reply{.message = missing.empty() ? "ok" : "there may be more: " + missing,
                        .data = groups_json(std::move(groups))};
}

}  // namespace flexi::services::listener
