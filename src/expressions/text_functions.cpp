// SPDX-License-Identifier: Apache-2.0
#include <unicase.h>

#include <cstdlib>
#include <vector>

#include "expressions/functions.hpp"
#include "runtime/text/json.hpp"

namespace flexi::expressions {

namespace {

template <auto convert>
core::Result<Value> change_case(const Call& call) {
  const auto text = call.text(0);
  if (!runtime::is_utf8(text)) return core::invalid_argument(excerpt(text) + " is not UTF-8");
  std::size_t size = 0;
  const std::unique_ptr<std::uint8_t, decltype(&std::free)>
      changed(convert(reinterpret_cast<const std::uint8_t*>(text.data()), text.size(), nullptr, nullptr, nullptr,
                      &size),
              std::free);
  if (!changed) throw std::bad_alloc();
  return call.string({reinterpret_cast<const char*>(changed.get()), size});
}

core::Result<std::vector<std::string_view>> parts_of(std::string_view text, std::string_view separator) {
  if (separator.empty()) return core::invalid_argument("the separator is empty");
  std::vector<std::string_view> parts;
  if (text.empty()) return parts;
  for (auto end = text.find(separator); end != text.npos; end = text.find(separator)) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + separator.size());
  }
  parts.push_back(text);
  return parts;
}

core::Result<Value> split_text(const Call& call) {
  FLEXI_TRY(const auto parts, parts_of(call.text(0), call.text(1)));
  return Value::strings(parts, call.arena());
}

core::Result<Value> split_part(const Call& call) {
  FLEXI_TRY(const auto parts, parts_of(call.text(0), call.text(1)));
  const auto number = call.arguments[2].to_integer().value_or(0);
  if (number == 0) return core::invalid_argument("parts are counted from 1, or backwards from -1");
  const auto index = number < 0 ? number + std::ssize(parts) : number - 1;
  return index >= 0 && index < std::ssize(parts) ? Value::string(parts[index]) : Value();
}

core::Result<Value> join_array(const Call& call) {
  const auto& array = call.arguments[0];
  if (array.kind != Value::Kind::array) return core::invalid_argument(describe(array) + " is not an array");
  std::string joined;
  for (const auto& element : array.members()) {
    FLEXI_TRY(const auto text, text_of(element.value, call.arena()));
    joined.append(&element == array.first ? "" : call.text(1)).append(element.value.is_null() ? "" : text);
    if (joined.size() > kMaxValueBytes) return core::invalid_argument("the result has more than 64 MiB");
  }
  return call.string(joined);
}

core::Result<Value> escape_characters(const Call& call) {
  std::string escaped;
  for (const char c : call.text(0)) {
    const bool is_listed = static_cast<unsigned char>(c) < 0x80 && call.text(1).find(c) != std::string_view::npos;
    if (is_listed || c == '\\' || c == '\n' || c == '\r') escaped += '\\';
    escaped += c == '\n' ? 'n' : c == '\r' ? 'r' : c;
  }
  return call.string(escaped);
}

constexpr Function kText[] = {
    {.signature = "lower(text)",
     .run = change_case<u8_tolower>,
     .replaces_builtin = true,
     .summary = "Lower case, in all of Unicode",
     .example = "lower('ÉMILE')",
     .result = R"("émile")"},
    {.signature = "upper(text)",
     .run = change_case<u8_toupper>,
     .replaces_builtin = true,
     .summary = "Upper case, in all of Unicode",
     .example = "upper('straße')",
     .result = R"("STRASSE")"},
    {.signature = "split(text, separator)",
     .run = split_text,
     .summary = "An array of the parts; empty for an empty text",
     .example = "split('a,,b', ',')",
     .result = R"(["a","","b"])"},
    {.signature = "split_part(text, separator, n)",
     .run = split_part,
     .summary = "One part, counted from 1 or backwards from -1; null if there are fewer",
     .example = "split_part('house/kitchen', '/', -1)",
     .result = R"("kitchen")"},
    {.signature = "array_join(array, separator)",
     .run = join_array,
     .arguments = Function::Arguments::values,
     .summary = "The elements as one text; null is empty",
     .example = "array_join(json_array('a', 1), '-')",
     .result = R"("a-1")"},
    {.signature = "escape_chars(text, characters)",
     .run = escape_characters,
     .summary = "The text with a backslash before these ASCII characters and before backslashes, and with line breaks "
                "as `\\n`",
     .example = "escape_chars('living room', ' ,=')",
     .result = R"("living\\ room")"},
};

}  // namespace

constinit const FunctionGroup kTextFunctions{"Text", kText};

}  // namespace flexi::expressions
