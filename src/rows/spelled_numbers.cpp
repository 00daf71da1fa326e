// SPDX-License-Identifier: Apache-2.0
#include "rows/spelled_numbers.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "rows/decimal_text.hpp"
#include "rows/inference.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::rows {

namespace {

/// Stata and SAS write 0.5 as .5.
bool lacks_leading_zero(std::string_view number) { return number.starts_with('.') || number.starts_with("-."); }

std::string with_leading_zero(std::string_view number) {
  std::string text(number);
  if (lacks_leading_zero(text)) text.insert(text.find('.'), "0");
  return text;
}

/// R's readr writes 1000 as 1e3.
/// @return none for any other text
std::optional<std::string> without_bare_exponent(std::string_view text) {
  if (text.size() < 3 || text[text.size() - 2] != 'e' || text.back() < '1' || text.back() > '9') return std::nullopt;
  const auto digits = text.substr(0, text.size() - 2);
  const auto number = runtime::PlainNumber::of(digits);
  if (!number || number->scale > 0 || number->magnitude == 0) return std::nullopt;
  return std::string(digits).append(static_cast<std::size_t>(text.back() - '0'), '0');
}

/// Whether printf gives this text for a double, with %.17g or less, or with NumPy's %.18e.
bool is_printed_double(std::string_view number) {
  using runtime::Printed;
  if (!number.contains('.')) return runtime::survives_as<double>(number, Printed::shortest);
  const bool has_exponent = number.find_first_of("eE") != number.npos;
  return runtime::survives_as<double>(number, has_exponent ? Printed::expanded : Printed::any_length);
}

std::string with_fewest_digits(const std::string& number) {
  if (runtime::survives_as<double>(number, runtime::Printed::shortest)) return number;
  double value = 0;
  std::from_chars(number.data(), number.data() + number.size(), value);
  std::string text;
  runtime::append_real(text, value);
  return text;
}

}  // namespace

bool CommaNumbers::add(std::string_view cell, const runtime::CellOptions& options) {
  // The option is `strict` in a file with semicolons, which is what programs write if the comma is taken.
  const bool has_semicolons = options.decimal == "strict";
  fits_ = fits_ && (options.decimal.empty() || has_semicolons);
  if (!fits_) return false;
  const auto comma = cell.find(','), point = cell.find('.');
  if (comma == cell.npos && point == cell.npos) return fits_ = runtime::PlainNumber::of(cell).has_value();
  const auto digits = cell.substr(cell.starts_with('-') ? 1 : 0);
  const auto whole = digits.substr(0, digits.find(','));
  const auto fraction = comma == cell.npos ? "" : cell.substr(comma + 1);
  const bool is_code = whole.empty() || (whole.size() > 1 && whole.starts_with('0')) || cell.ends_with(',');
  fits_ = !is_code && digits.find_first_not_of("0123456789.,") == digits.npos &&
          runtime::read_number(cell, {.decimal = ","});
  if (!fits_) return false;
  if (example_.empty()) example_ = cell;
  has_points_ |= point != cell.npos;
  without_semicolons_.points |= !has_semicolons && point != cell.npos;
  without_semicolons_.commas |= !has_semicolons && comma != cell.npos;
  if (comma == cell.npos) return true;
  shows_groups_ |= point != cell.npos;
  const bool may_be_group = fraction.size() == 3 && whole.size() <= 3 && whole != "0";
  const bool is_unlike_list =
      (whole.size() > 3 && fraction.size() < 3) || (fraction.size() > 1 && (whole == "0" || fraction.starts_with('0')));
  shows_fraction_ |= !may_be_group && (has_semicolons || shows_groups_ || is_unlike_list);
  return true;
}

std::string CommaNumbers::respelled(std::string_view cell) {
  std::string number(cell);
  std::erase(number, '.');
  std::ranges::replace(number, ',', '.');
  return number;
}

bool SpelledNumbers::add(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& options) {
  const auto text = field.text;
  if (is_cell && (text.starts_with(' ') || text.ends_with(' '))) return add_padded(field, options);
  const bool is_string = field.kind == runtime::JsonMember::Kind::string;
  if (is_string && (is_gap_word(text) || (known_.is_new && is_further_gap_word(text))))
    return options.null.empty() && add_gap(text);
  // A number that is no string has been converted already, as before the steps.
  if (is_cell && is_string) commas_.add(text, options);
  else commas_.reject();
  fits_points_ = fits_points_ && add_with_points(field, is_cell, options);
  return fits_points_ || commas_.fits();
}

bool SpelledNumbers::add_with_points(const runtime::JsonMember& field, bool is_cell,
                                     const runtime::CellOptions& options) {
  const auto text = field.text;
  const bool is_string = field.kind == runtime::JsonMember::Kind::string;
  if (is_string && !is_cell) return false;
  const bool has_points = options.decimal.empty() || options.decimal == ".";
  if (has_points && lacks_leading_zero(text)) {
    const auto number = with_leading_zero(text);
    if (!runtime::is_json_number(number)) return false;
    if (without_zero_.empty()) without_zero_ = text;
    add_digits(number);
    return true;
  }
  if (options.decimal.empty() && text.contains(',')) return add_grouped(text);
  if (is_string && has_points && without_bare_exponent(text)) {
    if (exponent_.empty()) exponent_ = text;
    return true;
  }
  const auto value = infer_value(field, is_cell, options);
  if (value.type.type != Type::integer && value.type.type != Type::decimal) return false;
  if (options.decimal != "," && runtime::is_json_number(text)) {
    add_digits(text);
    return true;
  }
  // Inference reads it by the option `decimal`, so the column's digits stay as they are.
  known_.has_numbers = has_local_numbers_ = true;
  has_fractions_ |= value.type.type == Type::decimal;
  return true;
}

bool SpelledNumbers::add_padded(runtime::JsonMember cell, const runtime::CellOptions& options) {
  if (padded_.empty()) padded_ = cell.text;
  cell.text = runtime::trimmed(cell.text);
  return !cell.text.empty() && add(cell, true, options);
}

/// Two different words may have different meanings.
bool SpelledNumbers::add_gap(std::string_view text) {
  if (gap_.empty()) gap_ = text;
  return gap_ == text || runtime::in_lower_case(gap_) == runtime::in_lower_case(text);
}

bool SpelledNumbers::add_grouped(std::string_view text) {
  std::string number(text);
  std::erase(number, ',');
  const auto read = runtime::read_number(text, {.decimal = "."});
  if (!runtime::PlainNumber::of(number) || !read || read.value() != number) return false;
  if (grouped_.empty()) grouped_ = text;
  const auto first_group = text.find(',') - (text.starts_with('-') ? 1 : 0);
  const bool has_point = text.contains('.');
  shows_point_ |= has_point || std::ranges::count(text, ',') > 1;
  shows_short_group_ |= has_point || first_group < 3;
  add_digits(number);
  return true;
}

void SpelledNumbers::add_digits(std::string_view number) {
  constexpr std::size_t kAlwaysExactBytes = std::numeric_limits<double>::digits10;
  constexpr std::size_t kMinBinaryScale = 5;  // large amounts of money have fewer places
  known_.has_numbers = true;
  const auto scale = scale_of(number);
  has_fractions_ |= scale > 0 || number.find_first_of("eE") != number.npos;
  takes_exponents_ |= scale > 0;
  shows_point_ |= scale > 0 && scale != 3;
  if (number.size() <= kAlwaysExactBytes || known_.has_exact_digits) return;
  has_long_fractions_ |= scale >= kMinBinaryScale;
  if (runtime::survives_as<double>(number, runtime::Printed::shortest)) return;
  known_.has_exact_digits = !is_printed_double(number);
  if (surplus_.empty()) surplus_ = number;
}

bool SpelledNumbers::is_clear() const {
  if (has_decimal_commas() || !fits_points_) return has_decimal_commas();
  const bool has_clear_groups = known_.has_groups || (shows_point_ && shows_short_group_);
  return known_.has_numbers && (grouped_.empty() || has_clear_groups) && (exponent_.empty() || takes_exponents_);
}

std::vector<SpelledNumbers::Example> SpelledNumbers::examples() const {
  std::vector<Example> found;
  if (!gap_.empty()) found.push_back({gap_, gap_});
  if (has_decimal_commas()) {
    found.push_back({"comma", commas_.example()});
    return found;
  }
  if (!grouped_.empty()) found.push_back({"groups", grouped_});
  if (!without_zero_.empty()) found.push_back({"zero", without_zero_});
  if (!padded_.empty()) found.push_back({"spaces", padded_});
  if (!exponent_.empty()) found.push_back({"exponent", exponent_});
  if (is_doubles()) found.push_back({"digits", surplus_});
  return found;
}

std::optional<std::string> SpelledNumbers::respelled(std::string_view text) const {
  text = runtime::trimmed(text);
  if (is_gap_word(text) || is_further_gap_word(text)) return std::nullopt;
  if (has_decimal_commas()) return CommaNumbers::respelled(text);
  if (auto whole = without_bare_exponent(text)) return whole;
  auto number = with_leading_zero(text);
  if (!grouped_.empty()) std::erase(number, ',');
  return is_doubles() ? with_fewest_digits(number) : number;
}

}  // namespace flexi::rows
