// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/value_limits.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "runtime/text/json_members.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::chrono::milliseconds kLimitsTimeout{1'500};
constexpr std::string_view kDecimalDigits = "0123456789";

/// Follows domains and arrays down to their base types.
constexpr const char* kSelectBaseTypes = R"(
WITH RECURSIVE resolved(name, place, type, modifier) AS (
  SELECT attname::text, row_number() OVER (ORDER BY attnum) - 1, atttypid, atttypmod FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT name, place, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, greatest(modifier, typtypmod)
  FROM resolved JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR typcategory = 'A')
SELECT name, type::regtype::text, modifier::bigint, typtype = 'e', enumlabel::text, typrelid::bigint, place
FROM resolved JOIN pg_type t ON t.oid = type LEFT JOIN pg_enum ON enumtypid = type WHERE typtype <> 'd' AND typcategory <> 'A')";

/// The magnitude digits × 10^exponent, without leading or trailing zeros.
struct Decimal {
  std::string digits{};  ///< empty: zero, or not a finite number
  std::int64_t exponent = 0;

  friend bool operator==(const Decimal&, const Decimal&) = default;
};

Decimal parse_decimal(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  int exponent = 0;
  if (const auto e = std::min(text.find('e'), text.find('E')); e != text.npos) {
    std::from_chars(text.data() + e + (text.substr(e + 1).starts_with('+') ? 2 : 1), text.data() + text.size(),
                    exponent);
    text = text.substr(0, e);
  }
  std::string digits(text);
  const auto point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  const auto begin = digits.find_first_not_of('0'), end = digits.find_last_not_of('0') + 1;
  if (begin == digits.npos || std::ranges::any_of(digits, [](char c) { return c < '0' || c > '9'; })) return {};
  return {.digits = digits.substr(begin, end - begin),
          .exponent = exponent + static_cast<std::int64_t>(point) - static_cast<std::int64_t>(end)};
}

template <class Float>
bool fits_float(std::string_view text) {
  using Limits = std::numeric_limits<Float>;
  if (text.size() <= Limits::digits10) return true;
  const auto given = parse_decimal(text);
  Float value = 0;
  if (given.digits.size() <= Limits::digits10 ||
      std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc())
    return true;
  const auto prints_as_given = [&](auto... precision) {
    char printed[32];
    return parse_decimal({printed, std::to_chars(printed, printed + sizeof printed, value,
                                                 std::chars_format::scientific, precision...)
                                       .ptr}) == given;
  };
  if (prints_as_given()) return true;
  // PostgreSQL prints more digits if the shortest form is exactly between two values, which happens only to whole
  // numbers.
  return given.exponent >= 0 && given.digits.size() <= Limits::max_digits10 &&
         prints_as_given(static_cast<int>(given.digits.size()) - 1);
}

/// Decides the usual case without parsing the number.
bool has_short_fraction(std::string_view number, int scale) {
  const auto mark = std::find_if(number.rbegin(), number.rend(), [](char c) { return c < '0' || c > '9'; });
  return mark == number.rend() ? scale >= 0 : *mark == '.' && mark - number.rbegin() <= scale;
}

bool fits_seconds(std::string_view text, int scale) {
  if (!text.contains('.')) return true;
  const auto fraction = text.substr(text.rfind('.') + 1);
  if (std::ssize(fraction) <= scale) return true;
  return fraction.substr(0, fraction.find_first_not_of(kDecimalDigits))
             .find_first_not_of('0', static_cast<std::size_t>(scale)) == text.npos;
}

bool has_time_of_day(std::string_view text) {
  const auto colon = text.find(':');
  if (colon == text.npos || colon < 2) return false;
  const auto next = text.find_first_not_of("0:.", colon - 2);
  return next != text.npos && kDecimalDigits.find(text[next]) != text.npos;
}

/// The elements of a JSON array or an array literal, of any depth, without nulls.
std::vector<std::string> elements_of_cell(std::string_view text) {
  constexpr std::string_view kSeparators = "[]{}, \t\r\n";
  std::vector<std::string> elements;
  for (std::size_t at = 0, end = 0; (at = text.find_first_not_of(kSeparators, end)) != text.npos;) {
    if (text[at] != '"') {
      end = text.find_first_of(kSeparators, at);
      if (const auto word = text.substr(at, end - at); word != "null" && word != "NULL") elements.emplace_back(word);
      continue;
    }
    end = runtime::closing_quote(text, at + 1);
    auto& element = elements.emplace_back(text.substr(at + 1, end - at - 1));
    ++end;
    if (!element.contains('\\')) continue;
    if (runtime::JsonMembers json; json.parse("{\"v\":\"" + element + "\"}")) element = json.members().front().text;
  }
  return elements;
}

/// @param literal such as (1.5,"a ""b""")
std::vector<std::string> fields_of_record(std::string_view literal) {
  std::vector<std::string> fields(1);
  bool is_quoted = false;
  for (std::size_t at = 1; at + 1 < literal.size(); ++at) {
    const char c = literal[at];
    if (c == '\\' || (is_quoted && c == '"' && literal[at + 1] == '"')) fields.back() += literal[++at];
    else if (c == '"') is_quoted = !is_quoted;
    else if (c == ',' && !is_quoted) fields.emplace_back();
    else fields.back() += c;
  }
  return fields;
}

/// @param value a literal or a JSON object
bool fits_record(std::string_view value, const std::vector<ValueLimit>& limits) {
  if (value.starts_with('(')) {
    const auto fields = fields_of_record(value);
    return std::ranges::all_of(limits, [&fields](auto& limit) {
      return limit.index >= fields.size() || limit.fits(fields[limit.index]);
    });
  }
  if (!value.starts_with('{')) return true;
  runtime::JsonMembers object;
  return !object.parse(value) || std::ranges::all_of(object.members(), [&limits](auto& member) {
    const auto limit = std::ranges::find(limits, member.name, &ValueLimit::name);
    return limit == limits.end() || limit->fits(member.text);
  });
}

/// Leaves out enums, because the server refuses an unknown label.
core::Result<std::optional<ValueLimit>> limit_of_composite(pg::BlockingConnection& connection, std::int64_t relation) {
  FLEXI_TRY(const auto fields, read_value_limits(connection, relation));
  ValueLimit limit{.kind = ValueLimit::Kind::composite};
  for (const auto& [name, field] : fields)
    if (field.kind != ValueLimit::Kind::label) limit.fields.push_back(field);
  return limit.fields.empty() ? std::nullopt : std::optional(std::move(limit));
}

std::optional<ValueLimit> limit_of_type(std::string_view type, int modifier) {
  using Kind = ValueLimit::Kind;
  if (type == "real") return ValueLimit{.kind = Kind::real};
  if (type == "double precision") return ValueLimit{.kind = Kind::double_precision};
  if (type == "date") return ValueLimit{.kind = Kind::date};
  if (modifier < 0) return std::nullopt;
  // After an offset of 4, the lowest 11 bits are the signed scale.
  if (type == "numeric") return ValueLimit{.kind = Kind::decimal, .scale = (((modifier - 4) & 0x7ff) ^ 0x400) - 0x400};
  if (type.starts_with("time") || type == "interval")
    return ValueLimit{.kind = Kind::seconds, .scale = modifier & 0xffff};
  return std::nullopt;
}

}  // namespace

bool ValueLimit::fits(std::string_view value) const {
  switch (kind) {
    case Kind::real: return fits_float<float>(value);
    case Kind::double_precision: return fits_float<double>(value);
    case Kind::seconds: return fits_seconds(value, scale);
    case Kind::date: return !has_time_of_day(value);
    case Kind::label: return labels.contains(value);
    case Kind::composite: return fits_record(value, fields);
    case Kind::decimal: break;
  }
  if (has_short_fraction(value, scale)) return true;
  const auto number = parse_decimal(value);
  return number.digits.empty() || number.exponent >= -scale;
}

std::optional<std::string> ValueLimit::find_misfit(std::string_view cell, const Column& column) const {
  if (!column.is_structured() || (column.category == 'C' && cell.starts_with('{')))
    return fits(cell) ? std::nullopt : std::optional<std::string>(cell);
  auto elements = elements_of_cell(cell);
  if (cell.starts_with('"') && column.category == 'A') {  // a literal, such as "[0:1]={1,2}"
    const auto literal = elements.front();
    elements = elements_of_cell(std::string_view(literal).substr(std::min(literal.find('{'), literal.size())));
  }
  // An element in braces is itself an array, of a domain.
  const auto misfit =
      std::ranges::find_if(elements, [this](auto& element) { return !element.starts_with('{') && !fits(element); });
  return misfit == elements.end() ? std::nullopt : std::optional(*misfit);
}

core::Result<ValueLimits> read_value_limits(pg::BlockingConnection& connection, std::int64_t table) {
  FLEXI_TRY(const auto rows, connection.ask(kSelectBaseTypes, {pg::number(table)}, kLimitsTimeout));
  return value_limits_of(connection, rows);
}

pg::BoundStatement value_limits_statement(std::int64_t table) { return {kSelectBaseTypes, {pg::number(table)}}; }

core::Result<ValueLimits> value_limits_of(pg::BlockingConnection& connection, const pg::Rows& rows) {
  ValueLimits limits;
  for (int row = 0; row < rows.size(); ++row) {
    const std::string type(rows.text(row, 1));
    auto limit = rows.integer(row, 3) != 0 ? ValueLimit{.kind = ValueLimit::Kind::label, .enum_type = type}
                                           : limit_of_type(type, static_cast<int>(rows.integer(row, 2)));
    if (const auto relation = rows.integer(row, 5); relation != 0) {
      FLEXI_TRY(limit, limit_of_composite(connection, relation));
    }
    if (!limit) continue;
    limit->name = rows.text(row, 0);
    limit->index = static_cast<std::size_t>(rows.integer(row, 6));
    auto& labels = limits.try_emplace(limit->name, *limit).first->second.labels;
    if (!rows.is_null(row, 4)) labels.emplace(rows.text(row, 4));
  }
  return limits;
}

}  // namespace flexi::connectors::postgres
