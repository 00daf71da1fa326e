// SPDX-License-Identifier: Apache-2.0
#include "expressions/value.hpp"

#include <array>
#include <charconv>
#include <cmath>

#include "runtime/text/json.hpp"

namespace flexi::expressions {

namespace {

/// Writes without a capacity check for every token.
class JsonPrinter {
 public:
  explicit JsonPrinter(std::string& out) : out_(out), size_(out.size()) {}
  ~JsonPrinter() { out_.resize(size_); }

  bool print(const Value& value) {
    if (value.is_container()) return print_members(value);
    if (value.kind != Value::Kind::string) return put(value.is_null() ? "null" : value.text);
    if (!value.literal.empty()) return put(value.literal);
    if (!runtime::is_utf8(value.text)) return false;
    out_.resize(size_);
    runtime::append_json_string(out_, value.text);
    size_ = out_.size();
    return !is_full();
  }

  bool is_full() const { return size_ > kMaxValueBytes; }

 private:
  bool put(std::string_view text) {
    constexpr std::size_t kSpareBytes = 256;
    if (size_ + text.size() > out_.size()) out_.resize(size_ + text.size() + kSpareBytes);
    size_ += text.copy(out_.data() + size_, text.size());
    return !is_full();
  }

  void put(char c) {
    if (size_ == out_.size()) put(std::string_view(&c, 1));
    else out_[size_++] = c;
  }

  bool print_members(const Value& value) {
    const bool is_object = value.kind == Value::Kind::object;
    put(is_object ? '{' : '[');
    const auto begin = size_;
    for (const auto& member : value.members()) {
      if (is_object && member.value.presence == Value::Presence::unknown) continue;
      if (size_ != begin) put(',');
      if (is_object) {
        put(member.literal);
        put(':');
      }
      if (!print(member.value)) return false;
    }
    put(is_object ? '}' : ']');
    return !is_full();
  }

  std::string& out_;
  std::size_t size_;
};

}  // namespace

const Value* Value::find(std::string_view name) const {
  if (kind != Kind::object) return nullptr;
  for (auto i = size; i > 0; --i)
    if (first[i - 1].name == name) return &first[i - 1].value;
  return nullptr;
}

Value Value::operator[](std::string_view name) const {
  const auto* member = find(name);
  return member ? *member : Value();
}

bool is_same_value(const Value& one, const Value& other) {
  if (one.kind != other.kind || one.presence != other.presence) return false;
  if (!one.is_container()) return one.is_null() || one.text == other.text;
  return std::ranges::equal(one.members(), other.members(), [](const Member& left, const Member& right) {
    return left.name == right.name && is_same_value(left.value, right.value);
  });
}

Value Value::integer(std::int64_t number, Arena& arena) {
  const auto digits = arena.allocate<char>(20);
  return Value::number({digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr});
}

core::Result<Value> Value::real(double number, Arena& arena) {
  if (!std::isfinite(number)) return core::invalid_argument("a number is too large to compute with");
  const auto digits = arena.allocate<char>(32);
  const bool is_moderate = number == 0 || (std::abs(number) >= 1e-6 && std::abs(number) < 1e16);
  const auto format = is_moderate ? std::chars_format::fixed : std::chars_format::scientific;
  return Value::number({digits.data(),
                        std::to_chars(digits.data(), digits.data() + digits.size(), number, format).ptr});
}

Value Value::strings(std::span<const std::string_view> texts, Arena& arena) {
  const auto elements = arena.allocate<Member>(texts.size());
  for (std::size_t i = 0; i < texts.size(); ++i) elements[i] = {.value = string(texts[i])};
  return container(Kind::array, elements);
}

std::optional<std::int64_t> Value::to_integer() const {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return kind == Kind::number && error == std::errc() && end == text.data() + text.size()
             ? std::optional(number)
             : std::nullopt;
}

double Value::to_double() const {
  double number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc()) return number;
  return std::strtod(std::string(text).c_str(), nullptr);  // infinity or zero
}

core::Result<void> append_json(std::string& out, const Value& value) {
  JsonPrinter printer(out);
  if (printer.print(value)) return core::ok();
  if (printer.is_full()) return core::invalid_argument("the result has more than 64 MiB");
  return core::invalid_argument(
      "a value is not UTF-8, which JSON requires (use base64_encode(), or set the source's charset)");
}

core::Result<std::string_view> text_of(const Value& value, Arena& arena) {
  if (!value.is_container()) return value.is_null() ? "null" : value.text;
  std::string json;
  FLEXI_TRY(append_json(json, value));
  return arena.keep(json);
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t kShownBytes = 60;
  std::string quoted;
  runtime::append_json_string(quoted, text.size() <= kShownBytes ? std::string(text)
                                                                 : std::string(text.substr(0, kShownBytes)) + "…");
  return quoted;
}

std::string describe(const Value& value) {
  switch (value.kind) {
    case Value::Kind::null: return "missing or null";
    case Value::Kind::boolean: return "the boolean " + std::string(value.text);
    case Value::Kind::number: return "the number " + std::string(value.text.substr(0, 60));
    case Value::Kind::string: return "the text " + excerpt(value.text);
    case Value::Kind::array: return "an array";
    case Value::Kind::object: break;
  }
  return "an object";
}

}  // namespace flexi::expressions
