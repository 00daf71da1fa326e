// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/units.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <span>

#include "runtime/config/typed_values.hpp"

namespace flexi::runtime {

using std::chrono::milliseconds;

namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};
constexpr Unit kTimes[] = {{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
/// As people type them, in any case and in the plural.
constexpr Unit kTimesInWords[] = {{"ms", 1},          {"msec", 1},       {"millisecond", 1},  {"s", 1000},
                                  {"sec", 1000},      {"second", 1000},  {"min", 60'000},     {"minute", 60'000},
                                  {"h", 3'600'000},   {"hr", 3'600'000}, {"hour", 3'600'000}, {"d", 86'400'000},
                                  {"day", 86'400'000}};
constexpr Unit kSizes[] = {
    {"b", 1},
    {"byte", 1},
    {"kb", 1'000},
    {"mb", 1'000'000},
    {"gb", 1'000'000'000},
    {"tb", 1'000'000'000'000},
    {"kib", std::int64_t{1} << 10},
    {"mib", std::int64_t{1} << 20},
    {"gib", std::int64_t{1} << 30},
    {"tib", std::int64_t{1} << 40}};
constexpr std::int64_t kCentury = 36'500 * std::int64_t{86'400'000};

const Unit* find(std::span<const Unit> units, std::string_view name) {
  const auto unit = std::find_if(units.begin(), units.end(), [&](auto& each) { return each.name == name; });
  return unit == units.end() ? nullptr : &*unit;
}

const Unit* find_in_words(std::span<const Unit> units, std::string_view name) {
  auto lower = in_lower_case(name);
  if (const auto* unit = find(units, lower)) return unit;
  if (lower.size() < 3 || lower.back() != 's') return nullptr;
  lower.pop_back();
  return find(units, lower);
}

/// An "M" may mean minutes or months.
const Unit* find_time(std::string_view name) {
  const auto* unit = find(kTimes, name);
  return unit ? unit : find_in_words(kTimesInWords, name);
}
const Unit* find_size(std::string_view name) { return find_in_words(kSizes, name); }

/// A number and its unit; without one it is of the smallest.
/// @param most  of that
std::optional<std::int64_t> parse(std::string_view given, const Unit* (*unit_of)(std::string_view), std::int64_t most) {
  const auto text = trimmed(given);
  const auto digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = number_without_unit(text.substr(0, digits));
  const auto name = trimmed(text.substr(digits));
  const auto* unit = name.empty() ? nullptr : unit_of(name);
  if (!number || (!unit && !name.empty())) return std::nullopt;
  const auto factor = unit ? unit->factor : 1;
  if (*number > most / factor) return std::nullopt;
  return *number * factor;
}

}  // namespace

std::optional<milliseconds> parse_duration(std::string_view text) {
  const auto value = parse(text, find_time, kCentury);
  return value ? std::optional(milliseconds(*value)) : std::nullopt;
}

std::string to_text(milliseconds value) {
  auto largest = kTimes[0];
  for (const auto& unit : kTimes)
    if (value.count() != 0 && value.count() % unit.factor == 0) largest = unit;
  return std::to_string(value.count() / largest.factor) + std::string(largest.name);
}

std::optional<std::int64_t> parse_size(std::string_view text) {
  return parse(text, find_size, std::numeric_limits<std::int64_t>::max());
}

std::string size_to_text(std::int64_t bytes) {
  for (std::string_view name : {"TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "KB"})
    if (const auto factor = find_size(name)->factor; bytes != 0 && bytes % factor == 0)
      return std::to_string(bytes / factor) + std::string(name);
  return std::to_string(bytes);
}

std::optional<std::int64_t> number_without_unit(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || text.front() == '-' || ec != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace flexi::runtime
