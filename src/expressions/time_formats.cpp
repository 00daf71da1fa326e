// SPDX-License-Identifier: Apache-2.0
#include "expressions/time_formats.hpp"

#include <string>
#include <utility>

namespace flexi::expressions {

namespace {

/// A conversion as the basic ones that it stands for, of Y, m, b, d, H, I, M, S, p and a.
std::string basic_conversions(char conversion) {
  constexpr std::pair<std::string_view, std::string_view> kMeanings[] = {
      {"y", "Y"},     {"Bh", "b"}, {"e", "d"},    {"k", "H"},    {"l", "I"},     {"Auw", "a"},
      {"FDx", "Ymd"}, {"R", "HM"}, {"TX", "HMS"}, {"r", "IMSp"}, {"c", "YbdHMS"}};
  for (const auto& [letters, meaning] : kMeanings)
    if (letters.contains(conversion)) return std::string(meaning);
  return {conversion};
}

/// One letter for each: "%F %H:%M:%E*S" gives "YmdHMS".
std::string conversions_of(std::string_view format) {
  std::string conversions;
  for (auto at = format.find('%'); at != format.npos; at = format.find('%', at + 1)) {
    at = format.find_first_not_of("EO*:-_^#0123456789", at + 1);
    if (at == format.npos) break;
    conversions += basic_conversions(format[at]);
  }
  return conversions;
}

/// Empty: there is none.
std::string problem_of_conversions(const std::string& conversions) {
  const auto has = [&conversions](std::string_view any) { return conversions.find_first_of(any) != conversions.npos; };
  const auto repeats = [&conversions](std::string_view any) {
    return conversions.find_first_of(any) != conversions.find_last_of(any);
  };
  if (const auto at = conversions.find_first_of("ZjUWV"); at != conversions.npos)
    return "%" + conversions.substr(at, 1) +
           " cannot be read (a date is read from its month and day, and an offset with %z)";
  if (has("C")) return "%C cannot be read (read the whole year with %Y)";
  if (has("P")) return "%P cannot be read (%p reads AM and PM in either case, with %I for the hour)";
  if (has("s") && has("YmbdHIMSf"))
    return "%s is a whole time in seconds since 1970, so the other fields would be ignored (the seconds of a minute "
           "are %S, and from_epoch() reads fractions)";
  if (has("s")) return {};
  if (has("p") && !has("I"))
    return "%p has no effect on %H or another 24-hour field (read the hour with %I, as in '%I:%M %p')";
  if (has("I") && !has("p"))
    return "%I is an hour from 1 to 12, so it needs %p for AM or PM (a 24-hour clock is read with %H)";
  if (!has("Y")) return "the format has no year (add one to the text, and %Y to the format)";

  constexpr auto kLetters = " (%m is the month, %d the day, %H the hour, %M the minute and %S the second)";
  constexpr std::pair<const char*, const char*> kFields[] = {{"Y", "year"},  {"m", "month"},  {"d", "day"},
                                                             {"HI", "hour"}, {"M", "minute"}, {"S", "second"}};
  for (const auto& [letters, name] : kFields)
    if (repeats(letters)) return std::string("the format reads the ") + name + " twice" + kLetters;
  if (has("b") && has("m") && has("HI") && !has("M")) return std::string("the format reads the month twice") + kLetters;
  struct Dependency {
    const char *field, *required, *problem;
  };
  constexpr Dependency kDependencies[] = {{"d", "mb", "a day but no month"},
                                          {"a", "d", "a weekday but no day"},
                                          {"M", "HI", "a minute but no hour"},
                                          {"S", "M", "a second but no minute"},
                                          {"f", "S", "a fraction but no second"}};
  for (const auto& [field, required, problem] : kDependencies)
    if (has(field) && !has(required)) return std::string("the format has ") + problem + kLetters;
  return {};
}

}  // namespace

core::Result<void> check_has_conversion(std::string_view format) {
  if (!format.contains('%')) return core::invalid_argument("a time format is written like '%Y-%m-%d %H:%M:%S'");
  return core::ok();
}

core::Result<void> check_output_format(std::string_view format) {
  // Ruby, Python, Rust and MySQL have these. strftime(3) would copy them to its output.
  constexpr std::string_view kFractionLetters = "fLN", kForeignLetters = "+iJKoqQv";
  for (auto begin = format.find('%'); begin != format.npos;) {
    const auto last = format.find_first_not_of("EO*:-_^#.0123456789", begin + 1);
    if (last == format.npos) break;
    const auto conversion = format.substr(begin, last + 1 - begin);
    const bool is_own_fraction = conversion.starts_with("%E") && conversion.ends_with('f');
    if (kFractionLetters.find(format[last]) != kFractionLetters.npos && !is_own_fraction)
      return core::invalid_argument("seconds with a fraction are written %E*S, or %E3S for milliseconds");
    if (kForeignLetters.find(format[last]) != kForeignLetters.npos)
      return core::invalid_argument(
          std::string(conversion) +
          " is unknown (an ISO 8601 time is '%Y-%m-%dT%H:%M:%E*S%Ez', and a percent sign is %%)");
    begin = format.find('%', last + 1);
  }
  return check_has_conversion(format);
}

core::Result<void> check_input_format(std::string_view format) {
  FLEXI_TRY(check_output_format(format));
  auto problem = problem_of_conversions(conversions_of(format));
  if (!problem.empty()) return core::invalid_argument(std::move(problem));
  return core::ok();
}

}  // namespace flexi::expressions
