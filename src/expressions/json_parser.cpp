// SPDX-License-Identifier: Apache-2.0
// Validates JSON in one pass, and builds values only for the members that are wanted. simdjson cannot do that: its
// on-demand parser does not validate what it skips. json_parser_test.cpp compares the two. Source: RFC 8259
//
// The text is followed by zeros, at which every loop ends. Each function takes the position of its first byte, and
// returns the position after its last, or null if the text is not JSON.

#include "expressions/json_parser.hpp"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <bit>
#include <charconv>
#include <cstring>
#include <optional>
#include <vector>

#include "expressions/projection.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_fault.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::expressions {

namespace {

constexpr std::size_t kJsonPadding = 16;

[[gnu::always_inline]] inline const char* skip_json_space(const char* at) {
  while (runtime::is_json_space(*at)) [[unlikely]]
    ++at;
  return at;
}

/// At least one.
[[gnu::always_inline]] inline const char* skip_json_digits(const char* at) {
  const char* const first = at;
  while (*at >= '0' && *at <= '9') ++at;
  return at == first ? nullptr : at;
}

[[gnu::always_inline]] inline const char* skip_json_number(const char* at) {
  if (*at == '-') ++at;
  at = *at == '0' ? at + 1 : skip_json_digits(at);
  if (at && *at == '.') at = skip_json_digits(at + 1);
  if (!at || (*at != 'e' && *at != 'E')) return at;
  return skip_json_digits(at[1] == '+' || at[1] == '-' ? at + 2 : at + 1);
}

const char* skip_json_word(const char* at) {
  if (std::memcmp(at, "true", 4) == 0 || std::memcmp(at, "null", 4) == 0) return at + 4;
  return std::memcmp(at, "false", 5) == 0 ? at + 5 : nullptr;
}

/// Up to the next quote, backslash or control character.
[[gnu::always_inline]] inline const char* skip_plain_text(const char* at) {
#ifdef __SSE2__
  // NOLINTBEGIN(portability-simd-intrinsics): the portable form follows
  for (;; at += sizeof(__m128i)) {
    const auto bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const auto controls = _mm_cmpeq_epi8(_mm_min_epu8(bytes, _mm_set1_epi8(' ' - 1)), bytes);
    const auto marks = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')) | _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'));
    const auto stops = static_cast<unsigned>(_mm_movemask_epi8(controls | marks));
    if (stops != 0) return at + std::countr_zero(stops);
  }
  // NOLINTEND(portability-simd-intrinsics)
#else
  while (*at != '"' && *at != '\\' && static_cast<unsigned char>(*at) >= ' ') ++at;
  return at;
#endif
}

/// Of an escape such as `\u00df`.
std::optional<unsigned> escaped_code_unit(const char* at) {
  unsigned unit = 0;
  if (at[0] != '\\' || at[1] != 'u') return std::nullopt;
  const auto parsed = std::from_chars(at + 2, at + 6, unit, 16);
  return parsed.ptr == at + 6 ? std::optional(unit) : std::nullopt;
}

const char* skip_json_escape(const char* at) {
  constexpr unsigned kSurrogateMask = 0xFC00, kHighSurrogate = 0xD800, kLowSurrogate = 0xDC00;
  if (std::string_view(R"("\/bfnrt)").find(at[1]) != std::string_view::npos) return at + 2;
  const auto unit = escaped_code_unit(at);
  if (!unit || (*unit & kSurrogateMask) == kLowSurrogate) return nullptr;
  if ((*unit & kSurrogateMask) != kHighSurrogate) return at + 6;
  return (escaped_code_unit(at + 6).value_or(0) & kSurrogateMask) == kLowSurrogate ? at + 12 : nullptr;
}

class TreeBuilder {
 public:
  TreeBuilder(Arena& arena, std::vector<Member>& open, Value::Cell cell) : arena_(arena), open_(open), cell_(cell) {}

  bool is_too_deep() const { return depth_ > kMaxDepth; }

  /// Reads the value of the last open member. @param wanted null: all of it
  [[gnu::always_inline]] const char* read(const char* at, const Projection* wanted) {
    if (*at == '{') return read_object(at, wanted && !wanted->is_whole() ? wanted : nullptr);
    if (*at == '[') return read_array(at);
    const char* const end = skip_scalar(at);
    if (!end) return nullptr;
    auto& value = open_.back().value;
    if (*at == '"') {
      value.kind = Value::Kind::string;
      value.cell = cell_;
      value.literal = {at, end};
      value.text = characters_of(value.literal);
    } else {
      value.kind = *at == 'n' ? Value::Kind::null : *at > '9' ? Value::Kind::boolean : Value::Kind::number;
      value.text = {at, end};
    }
    return end;
  }

 private:
  [[gnu::always_inline]] const char* skip_string(const char* at) {
    for (at = skip_plain_text(at + 1); *at != '"'; at = skip_plain_text(at)) [[unlikely]] {
      if (*at != '\\') return nullptr;
      last_escape_ = at;
      at = skip_json_escape(at);
      if (!at) return nullptr;
    }
    return at + 1;
  }

  [[gnu::always_inline]] const char* skip_scalar(const char* at) {
    if (*at == '"') return skip_string(at);
    return *at > '9' ? skip_json_word(at) : skip_json_number(at);
  }

  [[gnu::always_inline]] const char* skip(const char* at) {
    return *at == '{' || *at == '[' ? skip_container(at) : skip_scalar(at);
  }

  /// @param literal the string that was skipped last
  [[gnu::always_inline]] std::string_view characters_of(std::string_view literal) {
    const std::string_view text(literal.data() + 1, literal.size() - 2);
    return last_escape_ && last_escape_ > literal.data() ? unescape(text) : text;
  }

  std::string_view unescape(std::string_view text) {
    std::string characters;
    runtime::append_unescaped(characters, text);
    return arena_.keep(characters);
  }

  /// Visits what is between a container's commas.
  [[gnu::always_inline]] const char* for_each_item(const char* at, char close, auto visit) {
    ++depth_;
    if (is_too_deep()) return nullptr;
    at = skip_json_space(at + 1);
    for (bool has_item = *at != close; has_item;) {
      at = visit(at);
      if (!at) return nullptr;
      at = skip_json_space(at);
      has_item = *at == ',';
      if (has_item) at = skip_json_space(at + 1);
    }
    --depth_;
    return *at == close ? at + 1 : nullptr;
  }

  /// Visits each name as it is written, with the position of its value.
  [[gnu::always_inline]] const char* for_each_member(const char* at, auto visit) {
    return for_each_item(at, '}', [this, visit](const char* name) -> const char* {
      const char* const name_end = *name == '"' ? skip_string(name) : nullptr;
      if (!name_end) return nullptr;
      const char* const colon = skip_json_space(name_end);
      return *colon == ':' ? visit(std::string_view(name, name_end), skip_json_space(colon + 1)) : nullptr;
    });
  }

  const char* skip_container(const char* at) {
    if (*at == '[') return for_each_item(at, ']', [this](const char* element) { return skip(element); });
    return for_each_member(at, [this](std::string_view, const char* value) { return skip(value); });
  }

  const char* read_array(const char* at) {
    const auto begin = open_.size();
    at = for_each_item(at, ']', [this](const char* element) {
      open_.emplace_back();
      return read(element, nullptr);
    });
    if (at) close_container(Value::Kind::array, begin);
    return at;
  }

  const char* read_object(const char* at, const Projection* wanted) {
    const auto begin = open_.size();
    at = for_each_member(at, [this, wanted](std::string_view literal, const char* value) {
      const auto name = characters_of(literal);
      const auto* part = wanted ? wanted->find(name) : nullptr;
      if (wanted && !part) return skip(value);
      auto& member = open_.emplace_back();
      member.name = name;
      member.literal = literal;
      return read(value, part);
    });
    if (at) close_container(Value::Kind::object, begin);
    return at;
  }

  void close_container(Value::Kind kind, std::size_t begin) {
    const auto members = arena_.allocate<Member>(open_.size() - begin);
    std::copy_n(open_.data() + begin, members.size(), members.data());
    open_.resize(begin);
    open_.back().value = Value::container(kind, members);
  }

  Arena& arena_;
  std::vector<Member>& open_;  ///< the members of all unfinished containers
  const Value::Cell cell_;
  const char* last_escape_ = nullptr;
  std::size_t depth_ = 0;
};

}  // namespace

core::Result<Value> parse_json(std::string_view text, Arena& arena, Value::Cell cell, const Projection* wanted) {
  constexpr std::size_t kLargestReusedBytes = 256 << 10;
  thread_local std::vector<Member> reused;
  std::vector<Member> large;
  auto& open = text.size() > kLargestReusedBytes ? large : reused;
  open.clear();
  open.emplace_back();

  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  char* const padded = arena.allocate<char>(text.size() + kJsonPadding).data();
  text.copy(padded, text.size());
  std::memset(padded + text.size(), 0, kJsonPadding);

  TreeBuilder builder(arena, open, cell);
  const char* const end = runtime::is_utf8(text) ? builder.read(skip_json_space(padded), wanted) : nullptr;
  if (end && skip_json_space(end) == padded + text.size()) return open.front().value;
  if (builder.is_too_deep())
    return core::invalid_argument("is nested more than " + std::to_string(kMaxDepth) + " levels deep");
  const auto fault = runtime::json_fault(text);
  return core::invalid_argument("is not JSON" + (fault.empty() ? "" : " (" + fault + ")"));
}

}  // namespace flexi::expressions
