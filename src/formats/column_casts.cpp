// SPDX-License-Identifier: Apache-2.0
#include "formats/column_casts.hpp"

#include <algorithm>
#include <utility>

#include "rows/engine.hpp"
#include "tables/structure/cast_wildcards.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::formats {

namespace {

constexpr std::string_view kCastTypes =
    "boolean, int8 to int64, uint8 to uint64, float, double, decimal(P,S), text, text(N), bytes, uuid, json, date, "
    "time, timestamp, timestamptz and list(T)";

/// @param text starts as in ISO 8601
std::string as_timestamp(std::string_view text, bool needs_zone) {
  constexpr std::size_t kDateBytes = 10;
  std::string result(text);
  if (result.size() == kDateBytes) result += "T00:00:00";
  const bool has_zone = result.find_first_of("Z+-", kDateBytes) != std::string::npos;
  if (needs_zone && !has_zone) result += 'Z';
  if (!needs_zone && result.ends_with('Z')) result.pop_back();
  return result;
}

}  // namespace

core::Result<ColumnCasts> ColumnCasts::parse(std::string_view list, CanStore can_store) {
  FLEXI_TRY(const auto parsed, tables::Cast::parse(list));
  ColumnCasts casts;
  casts.can_store_ = can_store;
  for (const auto& cast : parsed) {
    auto type = rows::DataType::parse(cast.type);
    if (!type || !can_store(*type))
      return core::invalid_argument("option cast: this format has no type " + cast.type + ": the types are " +
                                    std::string(kCastTypes));
    casts.casts_.push_back({.subject = cast.subject,
                            .type = std::move(*type),
                            .is_meant_for_column =
                                cast.names_column() || tables::has_misplaced_wildcard(cast.subject)});
  }
  return casts;
}

ColumnCasts::Cast* ColumnCasts::best_for(const rows::Schema& table, const rows::Column& column) {
  Cast* best = nullptr;
  int best_rank = 0;
  for (auto& cast : casts_) {
    tables::Cast matcher{.subject = cast.subject, .type = ""};
    if (table.table.empty() && matcher.names_column()) matcher.subject.replace(0, matcher.subject.find('.'), "*");
    // "zip=text" means a column, whereas "time=text" means a type.
    if (cast.subject == column.name && !matcher.names_column() && !rows::DataType::parse(cast.subject))
      matcher.subject.insert(0, "*.");
    // Without declared types, a word can only mean a column.
    if (table.engine.empty() && !column.name.empty() && !rows::DataType::parse(cast.subject))
      cast.is_meant_for_column = true;
    const int rank = matcher.rank(table, column);
    cast.is_used |= rank > 0;
    if (rank <= best_rank) continue;
    best = &cast;
    best_rank = rank;
  }
  return best;
}

bool ColumnCasts::apply_by_type(rows::DataType& type) {
  const rows::Column unnamed{.name = "", .native_type = type.str()};
  if (const auto* cast = best_for({}, unnamed); cast && !cast->subject.contains('.')) {
    auto name = std::move(type.name);
    type = cast->type;
    type.name = std::move(name);
    return true;
  }
  bool has_changed = false;
  for (auto& child : type.children) has_changed |= apply_by_type(child);
  return has_changed;
}

std::optional<rows::DataType> ColumnCasts::type_for(const rows::Schema* table, std::string_view name) {
  if (casts_.empty()) return std::nullopt;
  const rows::Schema no_table;
  const rows::Column undeclared{.name = std::string(name)};
  const auto* column = table ? table->find(name) : nullptr;
  if (const auto* cast = best_for(table ? *table : no_table, column ? *column : undeclared)) return cast->type;
  auto type = column ? rows::type_of(*column, table->engine) : std::nullopt;
  return type && apply_by_type(*type) && can_store_(*type) ? type : std::nullopt;
}

std::optional<core::Diagnostic> ColumnCasts::unused() const {
  const auto cast = std::ranges::find_if(casts_, [](auto& each) { return each.is_meant_for_column && !each.is_used; });
  if (cast == casts_.end()) return std::nullopt;
  if (tables::has_misplaced_wildcard(cast->subject)) return tables::misplaced_wildcard(cast->subject, cast->type.str());
  return core::Diagnostic{"cast-not-applied"_code, "the cast of " + cast->subject + " matches no column",
                          "name a column as TABLE.COLUMN or *.COLUMN"};
}

tables::ColumnRules rules_of(const rows::DataType& type) {
  // The formats read bytes and nested values themselves.
  const bool is_opaque = type.kind == rows::Kind::bytes || !type.children.empty();
  const auto family = is_opaque ? rows::Type::other : type.family();
  return {.type = family,
          .typing = family == rows::Type::real ? tables::Typing::server : tables::Typing::client,  // for NaN in a cell
          .null_if = tables::usual_null_rule(family)};
}

core::Result<tables::Value> cast_value(tables::Converter& converter, const runtime::JsonMember& field,
                                       const tables::ColumnRules& rules) {
  FLEXI_TRY(auto value, converter.convert(field, rules));
  using Converted = tables::Value::Kind;
  if (rules.type == rows::Type::boolean && value.kind == Converted::number && (value.text == "0" || value.text == "1"))
    return tables::Value{Converted::boolean, value.text == "1" ? "true" : "false"};
  if (rules.type == rows::Type::integer && value.kind == Converted::boolean)
    return tables::Value{Converted::number, value.text == "true" ? "1" : "0"};
  const bool needs_zone = rules.type == rows::Type::timestamptz;
  const bool is_timestamp = needs_zone || rules.type == rows::Type::timestamp;
  if (is_timestamp && value.kind == Converted::text && !value.text.ends_with("infinity"))
    value.text = converter.keep(as_timestamp(value.text, needs_zone));
  return value;
}

}  // namespace flexi::formats
