// SPDX-License-Identifier: Apache-2.0
#include "connectors/journald/positions.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

namespace flexi::connectors::journald {

namespace {

constexpr std::string_view kBeforeFirstEntry = "start";

/// The rest of a cursor after this label.
std::string_view cursor_part(std::string_view text, std::string_view label) {
  const auto at = text.find(label);
  return at == text.npos ? text : text.substr(at + label.size());
}

std::uint64_t leading_hex(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number, 16);
  return number;
}

}  // namespace

std::uint64_t Cursor::number() const { return leading_hex(cursor_part(text, ";i=")); }

std::string Cursor::boot() const {
  const auto rest = cursor_part(text, ";b=");
  return std::string(rest.substr(0, rest.find(';')));
}

core::Timestamp Cursor::time() const {
  return core::from_unix_micros(static_cast<std::int64_t>(leading_hex(cursor_part(text, ";t="))));
}

bool Cursor::is_same_entry(const Cursor& other) const {
  return cursor_part(text, ";b=") == cursor_part(other.text, ";b=");
}

Positions Positions::decode(std::string_view checkpoint) {
  Positions positions;
  if (checkpoint == kBeforeFirstEntry) return positions;
  std::istringstream lines{std::string(checkpoint)};
  std::string latest;
  std::getline(lines, latest);
  for (BootPosition each; std::getline(lines, each.boot, ' ') && std::getline(lines, each.cursor.text);) {
    std::ranges::replace(each.cursor.text, ',', ';');
    positions.boots.push_back(each);
  }
  if (positions.boots.empty()) positions.former = {latest};
  return positions;
}

std::string Positions::encode() const {
  if (latest().text.empty()) return std::string(kBeforeFirstEntry);
  std::string lines;
  for (const auto& [boot, cursor] : boots) lines.append("\n").append(boot).append(" ").append(cursor.text);
  std::ranges::replace(lines, ';', ',');
  return latest().text + lines;
}

Cursor Positions::of(const std::string& boot) const {
  const auto found = std::ranges::find(boots, boot, &BootPosition::boot);
  return found == boots.end() ? Cursor() : found->cursor;
}

void Positions::advance(const std::string& boot, Cursor cursor) {
  if (boots.empty() || boots.back().boot != boot) {
    std::erase_if(boots, [&boot](const BootPosition& each) { return each.boot == boot; });
    boots.push_back({.boot = boot});
  }
  boots.back().cursor = std::move(cursor);
}

void Positions::forget_except(const std::set<std::string>& stored) {
  constexpr std::ptrdiff_t kMaxMissingBoots = 100;
  const auto is_missing = [&stored](const BootPosition& each) { return !stored.contains(each.boot); };
  for (auto missing = std::ranges::count_if(boots, is_missing); missing > kMaxMissingBoots; --missing)
    boots.erase(std::ranges::find_if(boots, is_missing));
}

}  // namespace flexi::connectors::journald
