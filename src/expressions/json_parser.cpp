// SPDX-License-Identifier: Apache-2.0
#include "expressions/json_parser.hpp"

#include <simdjson.h>

#include <cstring>
#include <vector>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_fault.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::expressions {

namespace {

namespace ondemand = simdjson::ondemand;

/// Visits every value, because simdjson does not validate those that are skipped.
struct TreeBuilder {
  Arena& arena;
  std::vector<Member>& open;  ///< the members of all unfinished containers
  Value::Cell cell;
  bool has_escapes;
  std::size_t depth = 0;

  [[gnu::always_inline]] bool read_scalar(ondemand::value& source, std::string_view token, Value& value) {
    const char following = *(token.data() + token.size());
    if (token.empty() || following == ':') return false;
    token = runtime::without_trailing_space(token);
    if (token.front() != '"') {
      value.kind = token.front() == 'n'  ? Value::Kind::null
                   : token.front() > '9' ? Value::Kind::boolean
                                         : Value::Kind::number;
      value.text = token;
      return value.kind == Value::Kind::number ? runtime::is_json_number(token)
                                               : token == "true" || token == "false" || token == "null";
    }
    value = {.kind = Value::Kind::string, .cell = cell, .text = token.substr(1, token.size() - 2), .literal = token};
    if (!has_escapes || token.find('\\') == token.npos) return token.back() == '"';
    if (source.get_string().get(value.text)) return false;
    value.text = arena.keep(value.text);
    return true;
  }

  /// Reads the value of the last open member.
  [[gnu::always_inline]] bool read(ondemand::value& source, std::string_view token) {
    const bool is_object = token.starts_with('{');
    return is_object || token.starts_with('[') ? read_container(source, is_object)
                                               : read_scalar(source, token, open.back().value);
  }

  bool read_container(ondemand::value source, bool is_object) {
    const auto begin = open.size();
    if (++depth > kMaxDepth || !(is_object ? read_object(source) : read_array(source))) return false;
    --depth;
    const auto members = arena.allocate<Member>(open.size() - begin);
    std::copy_n(open.data() + begin, members.size(), members.data());
    open.resize(begin);
    open.back().value = Value::container(is_object ? Value::Kind::object : Value::Kind::array, members);
    return true;
  }

  bool read_array(auto& source) {
    ondemand::array array;
    if (source.get_array().get(array)) return false;
    for (auto element : array) {
      open.emplace_back();
      if (element.error() || !read(element.value_unsafe(), element.value_unsafe().raw_json_token())) return false;
    }
    return true;
  }

  bool read_object(ondemand::value& source) {
    ondemand::object object;
    if (source.get_object().get(object)) return false;
    for (auto result : object) {
      if (result.error()) return false;
      auto& field = result.value_unsafe();
      const char* name = field.key().raw();
      const auto token = field.value().raw_json_token();
      const char* quote = token.data() - 1;
      while (*quote != '"') --quote;
      auto& member = open.emplace_back();
      member.name = {name, quote};
      member.literal = {name - 1, quote + 1};
      if (has_escapes && member.name.find('\\') != member.name.npos) {
        if (result.unescaped_key().get(member.name)) return false;
        member.name = arena.keep(member.name);
      }
      if (!read(field.value(), token)) return false;
    }
    return true;
  }
};

}  // namespace

core::Result<Value> parse_json(std::string_view text, Arena& arena, Value::Cell cell) {
  constexpr std::size_t kLargestReusedBytes = 256 << 10;
  struct Buffers {
    ondemand::parser parser;
    std::vector<Member> open;
  };
  thread_local Buffers reused;
  const auto large = text.size() > kLargestReusedBytes ? std::make_unique<Buffers>() : nullptr;
  auto& [parser, open] = large ? *large : reused;
  open.clear();

  // Inside an array, a scalar needs no code of its own.
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  const auto padded = arena.allocate<char>(text.size() + 2 + simdjson::SIMDJSON_PADDING);
  padded[0] = '[';
  text.copy(&padded[1], text.size());
  padded[text.size() + 1] = ']';
  std::memset(&padded[text.size() + 2], 0, simdjson::SIMDJSON_PADDING);

  TreeBuilder builder{.arena = arena, .open = open, .cell = cell, .has_escapes = text.find('\\') != text.npos};
  ondemand::document document;
  const bool parsed =
      !parser.iterate(padded.data(), text.size() + 2, padded.size()).get(document) && builder.read_array(document);
  if (parsed && open.size() == 1 && document.current_location().error() == simdjson::OUT_OF_BOUNDS)
    return open.front().value;
  if (builder.depth > kMaxDepth)
    return core::invalid_argument("is nested more than " + std::to_string(kMaxDepth) + " levels deep");
  const auto fault = runtime::json_fault(text);
  return core::invalid_argument("is not JSON" + (fault.empty() ? "" : " (" + fault + ")"));
}

}  // namespace flexi::expressions
