// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/structure_feed.hpp"

#include <algorithm>
#include <string_view>

#include "runtime/text/json.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::tables {

namespace {

/// A definition must be UTF-8, and a binary column's default need not be.
void replace_invalid_text(std::string& text) {
  for (auto line = text.begin(); line != text.end();) {
    const auto end = std::find(line + 1, text.end(), '\n');
    if (!runtime::is_utf8(std::string_view(line, end)))
      std::ranges::replace_if(line, end, [](unsigned char c) { return c >= 0x80; }, '?');
    line = end;
  }
}

bool is_table_of_django(std::string_view table) {
  return table == "django_migrations" || table == "django_content_type";
}

}  // namespace

void StructureFeed::mark_outdated(const std::string& table) {
  is_django_ |= is_table_of_django(table);
  outdated_.insert(table);
}

void StructureFeed::update(const std::string& table, std::string statement, std::uint64_t next_key) {
  is_django_ |= is_table_of_django(table);
  replace_invalid_text(statement);
  if (statements_[table] != statement) unsent_.insert(table);
  statements_[table] = std::move(statement);
  next_keys_[table] = next_key;
}

void StructureFeed::complete(ControlEvent& event) {
  auto& objects = event.definition.objects;
  if (event.kind != ControlEvent::Kind::settled) {
    objects.push_back({kStatementKind, event.definition.table, statements_[event.definition.table]});
    if (is_django_) objects.push_back({kFrameworkKind, "", "django"});
    return;
  }
  for (const auto& table : unsent_) objects.push_back({kStatementKind, table, statements_[table]});
  for (const auto& [table, key] : next_keys_) objects.push_back({kNextKeyKind, table, std::to_string(key)});
  objects.insert(objects.end(), sequences_.begin(), sequences_.end());
  sequences_.clear();
  unsent_.clear();
  next_keys_.clear();
}

}  // namespace flexi::tables
