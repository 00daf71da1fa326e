// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/number_format.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>

#include "runtime/values/plain_number.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::formats::xlsx {

using Meaning = NumberFormat::Meaning;

namespace {

constexpr std::int64_t kMillisPerDay = runtime::kSecondsPerDay * runtime::kMillis;

/// A literal point or slash, unlike those of decimals and fractions.
constexpr char kLiteralPoint = 'P', kLiteralSlash = 'S';

/// The punctuation of codes is kept, and any other text becomes a quote.
std::string literal_symbols(std::string_view literal) {
  if (literal.empty() || literal.find_first_not_of("- ()./") != literal.npos) return "\"";
  std::string symbols(literal);
  std::ranges::replace(symbols, '.', kLiteralPoint);
  std::ranges::replace(symbols, '/', kLiteralSlash);
  return symbols;
}

/// The first section in lower case, without colours and conditions. Elapsed time, such as [h], becomes a bracket.
std::string format_symbols(std::string_view code) {
  std::string symbols;
  for (std::size_t at = 0; at < code.size() && code[at] != ';'; ++at) {
    const char c = code[at];
    if (c == '"' || c == '[') {
      const auto end = std::min(code.find(c == '"' ? '"' : ']', at + 1), code.size());
      const auto inner = code.substr(at + 1, end - at - 1);
      if (c == '"') symbols += literal_symbols(inner);
      else if (!inner.empty() && inner.find_first_not_of("hmsHMS") == inner.npos) symbols += '[';
      at = end;
    } else if (c == '\\' || c == '_' || c == '*') {
      const auto literal = code.substr(++at, 1);
      if (c == '\\') symbols += literal_symbols(literal);
    } else {
      symbols += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
  }
  return symbols;
}

void append_code(runtime::ByteBuffer& out, std::string pattern, std::uint64_t number) {
  const auto first_digit = pattern.find('0');
  for (auto place = pattern.rbegin(); place != pattern.rend(); ++place) {
    if (*place != '0') continue;
    *place = static_cast<char>('0' + number % 10);
    number /= 10;
  }
  if (number > 0) pattern.insert(first_digit, std::to_string(number));
  out.append(pattern);
}

void append_duration(runtime::ByteBuffer& out, std::int64_t millis) {
  std::string text = millis < 0 ? "-" : "";
  runtime::append_clock(text, std::abs(millis) / runtime::kMillis, std::abs(millis) % runtime::kMillis * 1'000'000);
  out.append(text);
}

/// A spreadsheet's times have milliseconds.
/// @return false: it shows no time for this number
bool append_serial_time(runtime::ByteBuffer& out, double serial, Meaning meaning, DateSystem dates) {
  constexpr std::int64_t kFirstDay = -719'162, kLastDay = 2'932'896, kFalseLeapDay = 60;
  const auto epoch = static_cast<std::int64_t>(dates);
  if (serial < static_cast<double>(kFirstDay + epoch) || serial >= static_cast<double>(kLastDay + epoch + 1))
    return false;
  auto millis = std::llround(serial * kMillisPerDay);
  const bool is_early = dates == DateSystem::from_1900 && millis >= 0 && millis < kFalseLeapDay * kMillisPerDay;
  const bool lacks_day = meaning == Meaning::clock ? serial < kFalseLeapDay : is_early && millis < kMillisPerDay;
  if (meaning == Meaning::duration || lacks_day) {
    append_duration(out, millis);
    return true;
  }
  if (is_early) millis += kMillisPerDay;  // Excel counts a 29 February 1900
  millis = std::min<std::int64_t>(millis - epoch * kMillisPerDay, (kLastDay + 1) * kMillisPerDay - 1);
  using Form = runtime::DateTime::Form;
  const auto form = meaning == Meaning::date && millis % kMillisPerDay == 0 ? Form::date : Form::local;
  const auto time = runtime::time_of_ticks<runtime::kMillis>(form, millis);
  out.end_at(runtime::write_date_time(out.room(runtime::kMaxValueText), time));
  return true;
}

/// Excel stores 19.9 as 19.899999999999999.
void append_shortest_number(runtime::ByteBuffer& out, double value) {
  const auto size = std::abs(value);
  if (size == 0) return out.push_back('0');
  const auto format = size >= 1e-9 && size < 1e16 ? std::chars_format::fixed : std::chars_format::scientific;
  char* to = out.room(runtime::kMaxValueText);
  out.end_at(std::to_chars(to, to + runtime::kMaxValueText, value, format).ptr);
}

bool is_whole_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && text.front() != '0' && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

}  // namespace

NumberFormat NumberFormat::built_in(std::int64_t id) {
  const auto is_in = [id](int first, int last) { return id >= first && id <= last; };
  if (id == 22) return {Meaning::timestamp};
  if (id == 46) return {Meaning::duration};
  if (is_in(18, 21) || is_in(32, 33) || is_in(45, 47)) return {Meaning::clock};
  if (is_in(14, 17) || is_in(27, 36) || is_in(50, 58) || is_in(71, 81)) return {Meaning::date};
  return {};
}

NumberFormat NumberFormat::parse(std::string_view code) {
  constexpr std::size_t kMaxCodeLength = 40;
  auto symbols = format_symbols(code);
  const auto has_any = [&symbols](const char* letters) { return symbols.find_first_of(letters) != symbols.npos; };
  if (has_any("[")) return {Meaning::duration};
  if ((symbols.starts_with("00") || symbols.starts_with("(00")) && symbols.ends_with('0') &&
      symbols.size() <= kMaxCodeLength &&
      symbols.find_first_not_of(std::string("0- ()") + kLiteralPoint + kLiteralSlash) == symbols.npos) {
    std::ranges::replace(symbols, kLiteralPoint, '.');
    std::ranges::replace(symbols, kLiteralSlash, '/');
    return {Meaning::code, std::move(symbols)};
  }
  // Some programs leave a unit without quotes, as in 0.00 USD.
  if (has_any("#?") || (has_any("0") && !symbols.contains("s.0") && !symbols.contains(':')) || symbols == "standard")
    return {};
  if (has_any("hs")) return {has_any("dy") ? Meaning::timestamp : Meaning::clock};
  return {has_any("dmy") ? Meaning::date : Meaning::number};
}

std::optional<CellKind> NumberFormat::append(runtime::ByteBuffer& out, std::string_view stored,
                                             DateSystem dates) const {
  constexpr std::size_t kExactLength = 16;
  const auto is_short = [stored] {
    return stored.size() <= kExactLength && runtime::PlainNumber::of(stored) && !stored.ends_with('0');
  };
  if (meaning == Meaning::number && (is_whole_number(stored) || is_short())) {
    out.append(stored);
    return CellKind::number;
  }
  double value = 0;
  const auto [end, error] = std::from_chars(stored.begin(), stored.end(), value);
  if (error != std::errc() || end != stored.end() || !std::isfinite(value)) return std::nullopt;
  if (meaning == Meaning::code && value >= 0 && value < 1e18 && value == std::floor(value)) {
    const auto exact = runtime::parse_int64(stored).value_or(static_cast<std::int64_t>(value));
    append_code(out, pattern, static_cast<std::uint64_t>(exact));
    return CellKind::text;
  }
  const bool is_time = meaning != Meaning::number && meaning != Meaning::code;
  if (is_time && append_serial_time(out, value, meaning, dates)) return CellKind::time;
  append_shortest_number(out, value);
  return CellKind::number;
}

}  // namespace flexi::formats::xlsx
