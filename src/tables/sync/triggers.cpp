// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/triggers.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <string_view>

#include "runtime/config/typed_values.hpp"

namespace flexi::tables {

namespace {

bool has_sql_word(std::string_view text, std::string_view word) {
  const auto continues_word = [text](std::size_t at) {
    return at < text.size() && (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_');
  };
  for (auto at = text.find(word); at != text.npos; at = text.find(word, at + 1))
    if ((at == 0 || !continues_word(at - 1)) && !continues_word(at + word.size())) return true;
  return false;
}

bool may_write_rows(std::string_view text) {
  constexpr std::array kVerbs{"insert", "update", "delete", "replace", "merge", "truncate"};
  return std::ranges::any_of(kVerbs, std::bind_front(has_sql_word, text));
}

std::string bare_table_name(const std::string& table) {
  auto name = runtime::in_lower_case(table.substr(table.rfind('.') + 1));
  std::erase(name, '"');
  return name;
}

/// In lower case.
Names reachable_texts(const std::string& trigger, std::span<const StoredProgram> programs) {
  Names texts{runtime::in_lower_case(trigger)};
  std::vector<bool> is_reached(programs.size());
  for (std::size_t next = 0; next < texts.size(); ++next) {
    for (std::size_t i = 0; i < programs.size(); ++i) {
      if (is_reached[i] || !has_sql_word(texts[next], runtime::in_lower_case(programs[i].name))) continue;
      is_reached[i] = true;
      texts.push_back(runtime::in_lower_case(programs[i].text));
    }
  }
  return texts;
}

}  // namespace

/// The verb and the name may be in different texts, as when a trigger passes the name to its function.
std::vector<std::size_t> find_trigger_targets(const std::string& trigger, std::span<const StoredProgram> programs,
                                              const Names& tables) {
  const auto texts = reachable_texts(trigger, programs);
  std::vector<std::size_t> targets;
  if (std::ranges::none_of(texts, may_write_rows)) return targets;
  for (std::size_t table = 0; table < tables.size(); ++table) {
    const auto name = bare_table_name(tables[table]);
    if (std::ranges::any_of(texts, [&name](auto& text) { return has_sql_word(text, name); })) targets.push_back(table);
  }
  return targets;
}

}  // namespace flexi::tables
