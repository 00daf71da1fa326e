// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/enum_cast.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "runtime/config/typed_values.hpp"

namespace flexi::tables {

namespace {

/// Empty: the token is no name.
std::string type_name_part(const DdlToken& token) {
  if (!is_enum_label(token.text)) return {};  // names have the same limits
  if (token.kind == DdlToken::Kind::word) return token.keyword;
  return token.kind == DdlToken::Kind::quoted_name && token.written.ends_with('"') ? token.text : "";
}

/// Those of its ENUM, or else of its first CHECK that lists them.
std::vector<std::string> declared_labels(const Schema& table, const Column& column) {
  const auto structure = Structure::of(table);
  for (const auto kind : {Rule::Kind::type_check, Rule::Kind::check})
    for (const auto& rule : structure.rules) {
      if (rule.kind != kind) continue;
      if (auto labels = listed_labels(DdlCursor(rule.expression), column.name); !labels.empty()) return labels;
    }
  return {};
}

void append_new_labels(std::vector<std::string>& labels, const std::vector<std::string>& further) {
  for (const auto& label : further)
    if (std::ranges::count(labels, label) == 0) labels.push_back(label);
}

}  // namespace

bool EnumCast::is_meant(std::string_view type) {
  return runtime::in_lower_case(type.substr(0, type.find_first_of(" ("))) == "enum";
}

std::optional<EnumCast> EnumCast::parse(std::string_view type) {
  const auto tokens = ddl_tokens(type);
  DdlCursor sql(tokens);
  if (!sql.accept("enum")) return std::nullopt;
  EnumCast cast{.name = type_name_part(sql.take())};
  if (sql.accept(".")) cast.schema = std::exchange(cast.name, type_name_part(sql.take()));
  if (sql.accept("(")) {
    do {
      const auto& label = sql.take();
      if (label.kind == DdlToken::Kind::symbol || !is_enum_label(label.text)) return std::nullopt;
      cast.labels.push_back(label.text);
    } while (sql.accept(","));
    if (!sql.accept(")")) return std::nullopt;
  }
  if (!sql.empty() || cast.schema.empty() || cast.name.empty()) return std::nullopt;
  return cast;
}

std::optional<EnumCast> EnumCast::of(const std::vector<Cast>& casts, const Schema& table, const Column& column) {
  auto own = parse(cast_type(casts, table, column));
  if (!own) return std::nullopt;
  own->labels.clear();
  for (const auto& cast : casts) {
    const auto other = parse(cast.type);
    if (other && other->schema == own->schema && other->name == own->name)
      append_new_labels(own->labels, other->labels);
  }
  append_new_labels(own->labels, declared_labels(table, column));
  return own;
}

bool is_enum_label(std::string_view text) {
  constexpr std::size_t kMaxBytes = 63;
  return text.size() <= kMaxBytes && !text.contains('\0');
}

std::vector<std::string> listed_labels(DdlCursor condition, std::string_view column) {
  while (condition.is("(")) condition.take();
  const bool names_column = runtime::in_lower_case(condition.take().text) == runtime::in_lower_case(column);
  if (!names_column || !condition.accept("in") || !condition.accept("(")) return {};
  std::vector<std::string> labels;
  do {
    if (condition.peek().kind != DdlToken::Kind::string) return {};
    labels.push_back(condition.take().text);
  } while (condition.accept(","));
  while (condition.is(")")) condition.take();
  if (!condition.empty()) return {};
  return labels;
}

}  // namespace flexi::tables
