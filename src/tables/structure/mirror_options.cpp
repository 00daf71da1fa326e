// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/mirror_options.hpp"

#include <algorithm>
#include <cctype>

#include "rows/engine.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/selection.hpp"
#include "tables/structure/enum_cast.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::tables {

namespace {

/// Outside parentheses, within which a label in quotes may have any character.
std::vector<std::string_view> split_casts(std::string_view list, char separator) {
  std::vector<std::string_view> items;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t at = 0, start = 0; !list.empty() && at <= list.size(); ++at) {
    if (at == list.size() || (list[at] == separator && depth == 0)) {
      items.push_back(list.substr(start, at - start));
      start = at + 1;
    } else if (list[at] == '\'' && depth > 0) {
      is_quoted = !is_quoted;
    } else if (!is_quoted && (list[at] == '(' || list[at] == ')')) {
      depth += list[at] == '(' ? 1 : -1;
    }
  }
  return items;
}

/// Words, with at most one pair of parentheses.
bool is_type_name(std::string_view type) {
  const auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("_ .,()[]").find(c) != std::string_view::npos;
  };
  const auto pairs = std::ranges::count(type, '(');
  return !type.empty() && std::ranges::all_of(type, is_allowed) && pairs <= 1 &&
         pairs == std::ranges::count(type, ')') && type.find('(') <= type.find(')');
}

std::string comparable_type(std::string_view type) {
  auto text = runtime::in_lower_case(type.substr(0, type.rfind(" COLLATE ")));
  std::erase(text, ' ');
  if (text.starts_with("charactervarying")) return "varchar" + text.substr(text.find('g') + 1);
  if (text == "timestampwithtimezone") return "timestamptz";
  return text.substr(0, text.find("withouttimezone"));
}

}  // namespace

core::Result<std::vector<Cast>> Cast::parse(std::string_view list) {
  std::vector<Cast> casts;
  for (const auto item : split_casts(list, ',')) {
    const auto parts = split_casts(item, '=');
    const auto equals = parts.size() < 2 ? item.npos : item.size() - parts.back().size() - 1;
    const auto subject = runtime::trimmed(item.substr(0, equals)), type = runtime::trimmed(item.substr(equals + 1));
    const bool is_enum = EnumCast::is_meant(type);
    if (is_enum && !EnumCast::parse(type))
      return core::invalid_argument("the cast \"" + std::string(item) +
                                    "\" must name the enum type, and may list labels of up to 63 bytes: "
                                    "write orders.state=enum state, or orders.state=enum state(new, 'on hold')");
    if (equals == item.npos || subject.empty() || !(is_enum || is_type_name(type) || portable_type(type)))
      return core::invalid_argument(
          "the cast \"" + std::string(item) +
          "\" must be TABLE.COLUMN=TYPE or SOURCE_TYPE=TYPE, such as users.email=citext or datetime=timestamptz "
          "(in copy, COLUMN=TYPE is enough)");
    casts.push_back({std::string(subject), std::string(type)});
  }
  return casts;
}

int Cast::rank(const Schema& table, const Column& column) const {
  using runtime::in_lower_case;
  if (names_column()) {
    const auto name = in_lower_case(table.table + "." + column.name);
    if (!Selection::matches(in_lower_case(subject), in_lower_case(table.schema), name)) return 0;
    return Selection::is_pattern(subject) ? 3 : 4;
  }
  auto declared = comparable_type(column.native_type);
  if (declared == comparable_type(subject)) return 2;
  if (const auto portable = portable_type(subject); portable && portable == rows::type_of(column, table.engine))
    return 1;
  if (const auto open = declared.find('('); open != declared.npos) declared.erase(open, declared.rfind(')') + 1 - open);
  return declared == comparable_type(subject) ? 1 : 0;
}

int Cast::rank_in_rows(std::string_view table, const Schema* source, std::string_view field) const {
  constexpr int kOwnName = 4;
  if (subject == field) return kOwnName + 1;
  if (runtime::in_lower_case(subject) == runtime::in_lower_case(field)) return kOwnName;
  const Column untyped{.name = std::string(field)};
  const auto* declared = source ? source->find(field) : nullptr;
  const int in_source = source ? rank(*source, declared ? *declared : untyped) : 0;
  const auto unqualified = table.substr(table.rfind('.') + 1);
  return std::max({in_source, rank({.table = std::string(table)}, untyped),
                   rank({.table = std::string(unqualified)}, untyped)});
}

std::optional<rows::DataType> portable_type(std::string_view cast_type) {
  using enum rows::Kind;
  constexpr rows::Kind kNamedInSql[] = {boolean, int8, decimal, float32, text, uuid, json, date, time, timestamp};
  auto type = rows::DataType::parse(cast_type);
  if (type && type->length == 0 && std::ranges::count(kNamedInSql, type->kind) > 0) return std::nullopt;
  return type;
}

std::string cast_type(const std::vector<Cast>& casts, const Schema& table, const Column& column) {
  const auto best = std::ranges::max_element(casts, {}, [&](auto& each) { return each.rank(table, column); });
  return best == casts.end() || best->rank(table, column) == 0 ? std::string() : best->type;
}

void MirrorOptions::describe(runtime::OptionVisitor& v) {
  v.field("cast", cast,
          "With create: types for created columns, as TABLE.COLUMN=TYPE or SOURCE_TYPE=TYPE, or for rows as "
          "COLUMN=TYPE, separated by commas");
  v.field("lower_case", lower_case,
          "With apply=changes and create: new tables and their columns get names in lower case");
  v.field(
      "jobs", jobs,
      "With apply=changes and create: the most connections that build indexes at once; only PostgreSQL uses several",
      {.least = 1, .most = 64});
}

core::Result<void> MirrorOptions::validate(const drivers::Endpoint& to, Creates creates) const {
  if (creates == Creates::nothing && !cast.empty()) return to.wrong("option cast requires create=yes (--create)");
  if (creates != Creates::mirror && !to.option("lower_case").empty())
    return to.wrong("option lower_case requires apply=changes and create=yes");
  const auto casts = Cast::parse(cast);
  if (!casts) return to.wrong(casts.error().message);
  if (std::ranges::none_of(casts.value(), EnumCast::is_meant, &Cast::type)) return core::ok();
  if (!has_enum_types) return to.wrong("a cast to an enum type requires a destination in PostgreSQL");
  if (creates == Creates::mirror) return core::ok();
  return to.wrong("only a mirror creates enum types: create the type, and cast to it without the word enum");
}

TableStyle TableStyle::stored_in(const Schema& definition) {
  return {.is_whole = object_text(definition, "whole") == "yes",
          .is_adopted = object_text(definition, "adopted") == "yes",
          .lower_case = object_text(definition, "lower_case") == "yes",
          .cast = object_text(definition, "cast"),
          .has_nearest_types = object_text(definition, "nearest") == "yes",
          .has_chosen_types = object_text(definition, "chosen types") == "yes"};
}

void TableStyle::store(Schema& definition) const {
  if (is_whole) set_object(definition, {"whole", "", "yes"});
  if (is_adopted) set_object(definition, {"adopted", "", "yes"});
  if (lower_case) set_object(definition, {"lower_case", "", "yes"});
  if (!cast.empty()) set_object(definition, {"cast", "", cast});
  if (has_nearest_types) set_object(definition, {"nearest", "", "yes"});
  if (has_chosen_types) set_object(definition, {"chosen types", "", "yes"});
}

void TableStyle::apply_case(Schema& definition) const {
  if (!lower_case) return;
  for (auto& column : definition.columns) column.name = runtime::in_lower_case(column.name);
  for (auto& name : definition.key) name = runtime::in_lower_case(name);
}

}  // namespace flexi::tables
