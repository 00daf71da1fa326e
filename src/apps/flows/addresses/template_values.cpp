// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/template_values.hpp"

#include <algorithm>
#include <vector>

#include "expressions/lexer.hpp"
#include "formats/partition_folders.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Levels;
using drivers::TemplateSupport;

namespace {

constexpr std::size_t kMaxTemplateValueBytes = 255;

/// Empty if it is malformed, which compiling it reports.
std::vector<expressions::Token> tokens_in_braces(std::string_view expression) {
  auto tokens = expressions::tokenize(expression.substr(2, expression.size() - 4));
  return tokens ? std::move(tokens).value() : std::vector<expressions::Token>();
}

/// Whether it is one call that formats a time, so that all its values have the same separators.
bool is_formatted_time(const std::vector<expressions::Token>& tokens) {
  if (tokens.size() < 4 || !tokens[0].is_any({"date", "time", "datetime", "strftime", "format_time"})) return false;
  if (tokens[0].is("strftime") && (tokens[2].kind != expressions::Token::Kind::string || !tokens[3].is(",")))
    return false;
  int depth = 0;
  for (std::size_t i = 1; i + 2 < tokens.size(); ++i) {
    depth += tokens[i].is("(") - tokens[i].is(")");
    if (depth == 0) return false;
    const bool computes_format =
        tokens[0].is("format_time") && depth == 1 && tokens[i].is(",") &&
        (tokens[i + 1].kind != expressions::Token::Kind::string || !tokens[i + 2].is_any({",", ")"}));
    if (computes_format) return false;
  }
  return true;
}

/// Whether it is made of origin('topic') and constants alone, and does not replace the separator.
bool is_source_topic(const std::vector<expressions::Token>& tokens, char separator) {
  using Kind = expressions::Token::Kind;
  bool has_topic = false;
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    const auto& token = tokens[i];
    const bool is_topic = token.is("origin") && i + 2 < tokens.size() && tokens[i + 2].value == "topic";
    has_topic |= is_topic;
    if (token.kind == Kind::field || token.kind == Kind::quoted_name) return false;
    if (token.kind == Kind::word && !is_topic &&
        !token.is_any({"replace", "lower", "upper", "substr", "coalesce", "trim", "ltrim"}))
      return false;
    if (token.kind == Kind::string && token.value == std::string(1, separator) && tokens[i + 1].is(",")) return false;
  }
  return has_topic;
}

/// Whether the end of a value can be found from the right, whatever it contains.
bool has_evident_end(const AddressTemplate& address, std::size_t index) {
  const auto& [literals, deep] = address.pattern;
  const auto is_time = [&address](std::size_t i) {
    return is_formatted_time(tokens_in_braces(address.expressions[i]));
  };
  if (is_time(index)) return true;
  bool has_left_level = false;
  for (auto i = index + 1; i < address.expressions.size(); ++i) {
    has_left_level |= address.support->levels != Levels::none &&
                      literals[i].find(address.support->level_separator) != std::string::npos;
    if (!is_time(i) && (!has_left_level || (deep[index] && deep[i]))) return false;
  }
  return true;
}

Result<void> check_template_value(const TemplateSupport& support, std::string_view value) {
  const auto refused = [&support](const std::string& reason) {
    return core::invalid_argument("cannot be part of a " + std::string(support.part) + ": it " + reason);
  };
  if (value.empty()) return refused("is empty");
  if (value.size() > kMaxTemplateValueBytes)
    return refused("has more than " + std::to_string(kMaxTemplateValueBytes) + " bytes");
  if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return refused("contains a control character");
  if (!runtime::is_utf8(value)) return refused("is not UTF-8");
  if (const auto at = value.find_first_of(support.forbidden); at != value.npos)
    return refused("contains '" + std::string(1, value[at]) + "'");
  if (value.find_first_of(support.forbidden_first) == 0)
    return refused("starts with '" + std::string(1, value.front()) + "'");
  return core::ok();
}

Result<void> check_levels(TemplateSupport support, std::string_view value) {
  // MQTT has empty levels, as in "/house/kitchen".
  const bool may_be_empty = support.levels == Levels::topics && support.level_separator == '/' && !value.empty();
  for (std::size_t begin = 0, end = 0; end != value.npos; begin = end + 1) {
    end = value.find(support.level_separator, begin);
    const auto level = value.substr(begin, end - begin);
    FLEXI_TRY(level.empty() && may_be_empty ? core::ok() : check_template_value(support, level));
    if (support.levels == Levels::topics) support.forbidden_first = {};
  }
  return core::ok();
}

bool is_special_in_partition(unsigned char c) {
  return c < ' ' || c == 0x7f || std::string_view("/\\=?").find(static_cast<char>(c)) != std::string_view::npos;
}

/// Encodes only what would leave the folder or be misread by Arrow or DuckDB, so "50%" keeps its folder of 0.3.0.
std::string encode_partition_value(std::string_view value) {
  if (runtime::percent_decode(value) == value && std::ranges::none_of(value, is_special_in_partition))
    return std::string(value);
  return runtime::percent_encode_if(value, [](unsigned char c) { return c == '%' || is_special_in_partition(c); });
}

}  // namespace

bool has_deep_value(const TemplateSupport& support, std::string_view expression) {
  const auto tokens = tokens_in_braces(expression);
  const auto has_separator = [&support](const expressions::Token& token) {
    return token.kind == expressions::Token::Kind::string && token.value.contains('%') &&
           token.value.contains(support.level_separator);
  };
  if (support.levels != Levels::none && is_formatted_time(tokens)) return std::ranges::any_of(tokens, has_separator);
  return support.levels == Levels::topics && is_source_topic(tokens, support.level_separator);
}

TemplateValue TemplateValue::of(const AddressTemplate& address, std::size_t index) {
  const auto &before = address.pattern.literals[index], &after = address.pattern.literals[index + 1];
  TemplateValue value{.support = address.support,
                      .separator = has_evident_end(address, index) ? "" : after,
                      .is_deep = address.pattern.deep[index],
                      .is_in_url = address.sample.scheme.starts_with("http")};
  const auto folder = formats::Partition::of(std::string_view(before).substr(before.rfind('/') + 1));
  const bool ends_folder = after.starts_with('/') || (after.empty() && address.sample.scheme == "s3");
  value.is_partition =
      address.support->levels == Levels::folders && !value.is_deep && folder && folder->value == "" && ends_folder;
  return value;
}

Result<void> TemplateValue::operator()(std::string_view value, std::string& out) const {
  if (is_partition) {
    const auto encoded = encode_partition_value(value);
    out += encoded;
    return check_template_value(*support, "=" + encoded);  // after the name, it may be empty or start with a dot
  }
  FLEXI_TRY(is_deep ? check_levels(*support, value) : check_template_value(*support, value));
  const auto begin = out.size();
  if (is_in_url) out += runtime::percent_encode(value);
  else out += value;
  if (separator.empty() || (out + separator).find(separator, begin) == out.size()) return core::ok();
  return core::invalid_argument(
      "could be confused with other values, because \"" + separator +
      "\" also separates it from the next one: choose another separator, or join them in one expression with ||");
}

}  // namespace flexi::apps
