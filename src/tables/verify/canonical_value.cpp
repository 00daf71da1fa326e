// SPDX-License-Identifier: Apache-2.0
#include "tables/verify/canonical_value.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>

#include "core/bytes.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::tables {

using runtime::JsonMember;

namespace {

/// "19.90" and "1.99e1" → "199e-1"
std::string canonical_number(std::string_view text) {
  constexpr std::size_t kMaxExponentLength = 16;
  constexpr std::int64_t kMaxWrittenZeros = 20;
  const bool is_plain = std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
  if (is_plain && std::ssize(text) <= kMaxWrittenZeros) return std::string(text);
  const auto mantissa = text.substr(0, text.find_first_of("eE"));
  if (!runtime::is_json_number(text) || text.size() - mantissa.size() > kMaxExponentLength) return std::string(text);
  std::int64_t exponent = mantissa.size() < text.size() ? std::stoll(std::string(text.substr(mantissa.size() + 1))) : 0;
  if (const auto point = mantissa.find('.'); point != mantissa.npos) exponent -= std::ssize(mantissa.substr(point + 1));
  std::string digits;
  for (const char c : mantissa)
    if (c > '0' || (c == '0' && !digits.empty())) digits += c;
  if (digits.empty()) return "0";
  for (; digits.back() == '0'; ++exponent) digits.pop_back();
  digits += exponent >= 0 && exponent <= kMaxWrittenZeros
                ? std::string(static_cast<std::size_t>(exponent), '0')
                : "e" + std::to_string(exponent);
  return text.starts_with('-') ? "-" + digits : digits;
}

std::string canonical_real(const std::string& text) {
  if (!runtime::is_json_number(text) && text != "Infinity" && text != "-Infinity") return text;
  char buffer[32];
  // SQLite has no negative zero.
  return {buffer, std::to_chars(buffer, std::end(buffer), std::strtod(text.c_str(), nullptr) + 0.0).ptr};
}

std::string instant_text(std::int64_t seconds, std::string_view fraction) {
  return "@" + std::to_string(seconds) + "." + std::string(fraction.substr(0, fraction.find_last_not_of('0') + 1));
}

/// A time without a zone counts as UTC. core::Timestamp would clamp distant years, and truncate fractions.
std::string canonical_time(const std::string& text) {
  const auto time = runtime::DateTime::parse_extended(text);
  return time ? instant_text(time->seconds, fmt::format("{:09}", time->nanos)) : text;
}

/// MySQL's may exceed a day, and PostgreSQL's may have a zone.
std::string canonical_clock(const std::string& text) {
  const auto nanos = text.starts_with('-') ? std::nullopt : runtime::clock_ticks(text, runtime::kNanos);
  if (!nanos) return canonical_time("1970-01-01T" + text);
  return instant_text(*nanos / runtime::kNanos, fmt::format("{:09}", *nanos % runtime::kNanos));
}

std::string canonical_scalar(const JsonMember& value, Type type) {
  std::string text(value.text);
  switch (type) {
    case Type::boolean:
    case Type::integer:
    case Type::decimal: return canonical_number(text == "true" ? "1" : text == "false" ? "0" : value.text);
    case Type::real: return canonical_real(text);
    case Type::time: return canonical_clock(text);
    case Type::date:
    case Type::timestamp:
    case Type::timestamptz: return canonical_time(text);
    case Type::uuid: std::erase(text, '-'); return runtime::in_lower_case(text.substr(text.starts_with("\\x") ? 2 : 0));
    case Type::json: return value.kind == JsonMember::Kind::string ? '"' + text : canonical_number(text);
    default: return text;
  }
}

/// [1,2] → {"":1,"":2}, which JsonMembers can split.
std::string array_as_object(std::string_view array) {
  const auto elements = runtime::trimmed(array.substr(1, array.size() - 2));
  std::string object = elements.empty() ? "{" : "{\"\":";
  for (std::size_t at = 0; at < elements.size();) {
    const auto piece = runtime::json_value_at(elements, at);
    object += piece == "," ? ",\"\":" : piece;
    at += piece.size();
  }
  return object + "}";
}

}  // namespace

runtime::JsonMembers& CanonicalValues::parser(std::size_t depth) {
  while (parsers_.size() <= depth) parsers_.emplace_back();
  return parsers_[depth];
}

void CanonicalValues::append(std::string& out, const JsonMember& value, Type type, std::size_t depth) {
  using Kind = JsonMember::Kind;
  if (value.kind == Kind::null) return out.push_back('n');
  const auto append_scalar = [&] { core::append_sized(out += 's', canonical_scalar(value, type)); };
  const bool is_array = value.kind == Kind::array;
  if ((!is_array && value.kind != Kind::object) ||
      !parser(depth).parse(is_array ? array_as_object(value.text) : value.text))
    return append_scalar();
  auto members = parser(depth).members();
  if (unwraps_ && members.size() == 1 && append_unwrapped(out, members.front(), type, depth + 1)) return;
  if (!is_array && type == Type::text) return append_scalar();
  std::ranges::stable_sort(members, {}, &JsonMember::name);
  core::append_varint(out += is_array ? '[' : '{', members.size());
  for (const auto& member : members) {
    core::append_sized(out, member.name);
    append(out, member, is_array ? type : Type::json, depth + 1);
  }
}

bool CanonicalValues::append_parsed(std::string& out, std::string_view json, Type type) {
  if (!parser(0).parse("{\"\":" + std::string(json) + "}") || parser(0).members().size() != 1) return false;
  append(out, parser(0).members().front(), type, 1);
  return true;
}

bool CanonicalValues::append_unwrapped(std::string& out, const JsonMember& wrapper, Type type, std::size_t depth) {
  const auto append_plain = [&](std::string_view text, Type own_type) {
    append(out, {.name = {}, .kind = JsonMember::Kind::string, .text = text}, type == Type::json ? own_type : type);
    return true;
  };
  if (wrapper.kind == JsonMember::Kind::string) {
    if (wrapper.name.starts_with("$number")) return append_plain(wrapper.text, Type::decimal);
    if (wrapper.name == "$date") return append_plain(wrapper.text, Type::timestamptz);
    return (wrapper.name == "$oid" || wrapper.name == "$uuid") && append_plain(wrapper.text, Type::json);
  }
  if (!wrapper.name.starts_with('$') || !parser(depth).parse(wrapper.text) || parser(depth).members().empty())
    return false;
  const auto& inner = parser(depth).members().front();
  if (wrapper.name == "$date" && inner.name == "$numberLong") {
    const auto count = std::strtoll(std::string(inner.text).c_str(), nullptr, 10);
    const auto fraction = std::to_string(1000 + (count % 1000 + 1000) % 1000).substr(1);
    return append_plain(instant_text(count / 1000 - (count % 1000 < 0), fraction), Type::timestamptz);
  }
  const auto bytes =
      wrapper.name == "$binary" && inner.name == "base64" ? runtime::base64_decode(inner.text) : std::nullopt;
  return bytes && append_plain("\\x" + runtime::to_hex(*bytes), Type::json);
}

}  // namespace flexi::tables
