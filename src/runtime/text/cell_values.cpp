// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/cell_values.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <ranges>

#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::runtime {

using core::Result;

namespace {

/// Removes the leading digits from `text` and returns them.
std::string_view take_digits(std::string_view& text) {
  std::size_t count = 0;
  while (count < text.size() && text[count] >= '0' && text[count] <= '9') ++count;
  const auto digits = text.substr(0, count);
  text.remove_prefix(count);
  return digits;
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

bool take_exponent(std::string_view& text) {
  if (!take_prefix(text, "e") && !take_prefix(text, "E")) return true;
  if (!take_prefix(text, "-")) take_prefix(text, "+");
  return !take_digits(text).empty();
}

std::optional<std::string> parse_number(std::string_view text, char decimal) {
  std::string number = take_prefix(text, "-") || take_prefix(text, "\u2212") ? "-" : "";
  if (number.empty()) take_prefix(text, "+");
  std::string whole(take_digits(text));
  const bool may_group = !whole.empty() && whole.size() <= 3 && whole.front() != '0';
  for (const std::string_view separator : {decimal == '.' ? "," : ".", " ", "'", "\u2019", "\u00a0", "\u202f"}) {
    if (!may_group || !text.starts_with(separator)) continue;
    while (take_prefix(text, separator)) {
      const auto group = take_digits(text);
      if (group.size() != 3) return std::nullopt;
      whole += group;
    }
    break;
  }
  const auto fraction = take_prefix(text, {&decimal, 1}) ? take_digits(text) : std::string_view();
  const auto exponent = text;
  if ((whole.empty() && fraction.empty()) || !take_exponent(text) || !text.empty()) return std::nullopt;
  whole.erase(0, whole.find_first_not_of('0'));
  return number.append(whole.empty() ? "0" : whole)
      .append(fraction.empty() ? "" : ".")
      .append(fraction)
      .append(exponent);
}

unsigned number_of(std::string_view digits) {
  unsigned number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

/// The order of a date's three numbers; empty if it is ambiguous.
std::string_view date_order(const std::array<std::string_view, 3>& parts, std::string_view configured) {
  if (parts[0].size() == 4) return "ymd";
  if (!configured.empty()) return configured;
  const auto first = number_of(parts[0]), second = number_of(parts[1]);
  if (parts[2].size() != 4) return {};
  return first > 12 || first == second ? "dmy" : second > 12 ? "mdy" : "";
}

/// "030426" or "03042026" with separators. Eight digits that do not end with a plausible year start with it, as in ISO
/// 8601.
std::string with_date_separators(std::string_view digits, std::string_view order) {
  const auto last = number_of(digits.substr(4));
  const std::size_t first = digits.size() == 8 && (order == "ymd" || last < 1300) ? 4 : 2;
  return std::string(digits).insert(first + 2, "-").insert(first, "-");
}

}  // namespace

void CellOptions::describe(OptionVisitor& v) {
  v.field("dates", dates, "The order of day, month and year in dates such as 03.04.2026: dmy, mdy or ymd");
  v.field("decimal", decimal,
          "The decimal separator of numbers, a point or a comma; the other one may group thousands. strict refuses "
          "1.234 as ambiguous");
  v.field("null", null, "A text that means a missing value, such as n/a. Repeat the option for several");
}

Result<void> CellOptions::check() const {
  if (!dates.empty() && dates != "dmy" && dates != "mdy" && dates != "ymd")
    return core::invalid_argument("option dates must be dmy, mdy or ymd");
  if (!decimal.empty() && decimal != "." && decimal != "," && decimal != "strict")
    return core::invalid_argument("option decimal must be a point, a comma or strict");
  return core::ok();
}

bool CellOptions::is_placeholder(std::string_view text) const {
  const auto is_text = [text](const auto& line) { return std::string_view(line) == text; };
  return std::ranges::any_of(std::views::split(null, '\n'), is_text);
}

bool is_json_number(std::string_view text) { return !text.empty() && json_number_size(text) == text.size(); }

Result<std::string> read_number(std::string_view cell, const CellOptions& options) {
  cell = trimmed(cell);
  auto number = parse_number(cell, options.decimal == "," ? ',' : '.');
  const auto doubtful = options.decimal.empty() ? "," : options.decimal == "strict" ? ",." : "";
  if (cell.find_first_of(doubtful) != cell.npos && parse_number(cell, ','))
    return core::invalid_argument(number ? "is ambiguous (add ?decimal=, or ?decimal=. to name the decimal separator)"
                                         : "is not a number (if the comma is its decimal separator, add ?decimal=,)");
  if (number) return std::move(*number);
  if (options.decimal == "," && parse_number(cell, '.'))
    return core::invalid_argument("has a decimal point, but ?decimal=, expects a comma");
  if (cell.find_first_of("0123456789") != cell.npos || cell.size() > 20)
    return core::invalid_argument("is not a number");
  return core::invalid_argument("is not a number (to load it as NULL, add ?null=" + std::string(cell) + ")");
}

Result<std::optional<std::string>> read_date(std::string_view cell, const CellOptions& options) {
  auto rest = trimmed(cell);
  auto time = rest;
  if (const auto digits = take_digits(time);
      (digits.size() == 6 || digits.size() == 8) && (time.empty() || time.front() == ' ' || time.front() == 'T'))
    return read_date(with_date_separators(digits, options.dates).append(time), options);
  std::array<std::string_view, 3> parts;
  for (auto& part : parts) {
    part = take_digits(rest);
    if (part.empty() || part.size() > 4) return std::optional<std::string>();
    if (&part == &parts.back()) break;
    if (!take_prefix(rest, ".") && !take_prefix(rest, "/") && !take_prefix(rest, "-") && !rest.starts_with(' '))
      return std::optional<std::string>();
    take_prefix(rest, " ");
  }
  const auto order = date_order(parts, options.dates);
  if (order.empty())
    return core::invalid_argument("is an ambiguous date (add ?dates=dmy or ?dates=mdy to name its order)");
  auto year = number_of(parts[order.find('y')]);
  if (parts[order.find('y')].size() <= 2) year += year < 70 ? 2000 : 1900;
  const auto month = number_of(parts[order.find('m')]), day = number_of(parts[order.find('d')]);
  if (month > 12 || day > 31 ||
      !(std::chrono::year(static_cast<int>(year)) / std::chrono::month(month) / std::chrono::day(day)).ok())
    return core::invalid_argument("is not a date in the order " + std::string(order));
  std::array<char, 40> text{};
  std::snprintf(text.data(), text.size(), "%04u-%02u-%02u", year, month, day);
  return std::optional(std::string(text.data()).append(rest));
}

std::string shown_value(std::string_view value) {
  constexpr std::size_t kMaxShownBytes = 60;
  std::string text;
  append_json_string(text, value.size() <= kMaxShownBytes ? std::string(value)
                                                          : std::string(value.substr(0, kMaxShownBytes)) + "…");
  return text;
}

std::string cell_problem(std::string_view column, std::string_view value, std::string_view problem) {
  std::string text = "column ";
  append_json_string(text, column);
  return text.append(": ").append(shown_value(value)).append(" ").append(problem);
}

}  // namespace flexi::runtime
