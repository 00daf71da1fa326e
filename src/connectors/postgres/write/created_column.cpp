// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/created_column.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "connectors/postgres/column_types.hpp"
#include "rows/stored_times.hpp"
#include "tables/write/column_names.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::string_view kInferredMark = "flexiconnect: inferred ", kCopiedMark = "flexiconnect: copied ",
                           kCastMark = "flexiconnect: cast", kBinarySuffix = "; binary";

/// "timestamp(3) with time zone" → "timestamp with time zone"
std::string without_type_modifier(std::string_view type) {
  const auto open = type.find('(');
  return open == type.npos ? std::string(type)
                           : std::string(type.substr(0, open)).append(type.substr(type.rfind(')') + 1));
}

bool is_number_type(std::string_view type) {
  return covering_type(type, "numeric") == "numeric" || covering_type(type, "double precision") == "double precision";
}

/// @param layout rows::InferredType::layout
std::string timestamp_as_written(const std::string& column, const std::string& layout) {
  const auto length = std::min(layout.find_first_of("Z+-", 11), layout.size());
  const auto zone = layout.substr(length);
  const auto offset = zone == "Z" ? "+00:00" : zone.size() == 3 ? zone + ":00" : zone;
  const auto local = zone.empty() ? column : column + " AT TIME ZONE INTERVAL " + quoted_literal(offset);
  return "left(to_char(" + local + ", 'YYYY-MM-DD\"" + layout[10] + "\"HH24:MI:SS.US'), " + std::to_string(length) +
         ") || " + quoted_literal(zone);
}

std::string widened_value(const std::string& column, const rows::DataType& type, const rows::DataType& wanted) {
  const bool is_list = type.kind == rows::Kind::list;
  if (is_list && wanted.kind == rows::Kind::json) return "to_json(" + column + ")";
  if (type.kind == rows::Kind::boolean) return column + "::integer";
  if (rows::holds_dates(type.family()) && wanted.kind == rows::Kind::text)
    return "(to_json(" + column + ") #>> '{}')";  // whatever the DateStyle
  // A direct cast would turn 0.1 into 0.10000000149011612.
  if ((is_list ? type.children.front() : type).kind == rows::Kind::float32) return column + "::text";
  return column;
}

}  // namespace

std::optional<CreatedType> CreatedType::of(const Column& column) {
  std::string_view comment = column.comment;
  const bool is_binary = comment.ends_with(kBinarySuffix);
  if (is_binary) comment.remove_suffix(kBinarySuffix.size());
  std::optional<CreatedType> type;
  if (comment.starts_with(kCopiedMark)) type = CreatedType{.copied = std::string(comment.substr(kCopiedMark.size()))};
  if (type)
    if (auto nearest = tables::NearestType::parse(type->copied)) type = CreatedType{.nearest = std::move(nearest)};
  if (comment.starts_with(kInferredMark))
    if (const auto inferred = rows::InferredType::parse(comment.substr(kInferredMark.size())))
      type = CreatedType{.inferred = *inferred};
  if (type) type->is_binary = is_binary;
  return type && type->sql() == column.declared_type ? type : std::nullopt;
}

std::string CreatedType::sql() const {
  if (is_binary) return "jsonb";
  if (!copied.empty()) return copied;
  return postgres_type(nearest ? nearest->type : rows::DataType::widest(inferred.type));
}

std::string CreatedType::comment() const {
  if (is_cast) return std::string(kCastMark);
  if (!copied.empty()) return std::string(kCopiedMark) + copied;
  auto text = nearest ? std::string(kCopiedMark) + nearest->str() : std::string(kInferredMark) + inferred.str();
  return is_binary ? text.append(kBinarySuffix) : text;
}

CreatedType CreatedType::without_length() const {
  auto type = *this;
  if (is_cast) return type;
  if (copied.starts_with("character varying(") && copied.ends_with(')')) type.copied = "text";
  if (nearest && nearest->type.kind == rows::Kind::text) type.nearest->type.length = 0;
  return type;
}

std::string CreatedType::conversion(const std::string& quoted_column, const CreatedType& wanted) const {
  if (has_only_nulls()) return "NULL";
  // The server casts a boolean only from and to `integer`.
  if (is_number_type(sql()) && wanted.sql() == "boolean") return quoted_column + " <> 0";
  if (sql() == "boolean" && is_number_type(wanted.sql())) return quoted_column + "::integer::" + wanted.sql();
  if (nearest && wanted.nearest)
    return widened_value(quoted_column, nearest->type, wanted.nearest->type) + "::" + wanted.sql();
  if (inferred.type == rows::Type::date && wanted.inferred.type != rows::Type::timestamp)
    return "to_char(" + quoted_column + "::timestamp, 'YYYY-MM-DD')";
  if (inferred.layout.empty()) return quoted_column + "::" + wanted.sql();
  // Another writer may have stored more digits than the layout has.
  const auto text = timestamp_as_written(quoted_column, inferred.layout);
  return "CASE WHEN (" + text + ")::" + sql() + " = " + quoted_column + " THEN " + text + " ELSE to_json(" +
         quoted_column + ") #>> '{}' END";
}

bool is_created(const Column& column) {
  return column.comment.starts_with(kInferredMark) || column.comment.starts_with(kCopiedMark) ||
         column.comment == kCastMark;
}

std::string column_name_for(std::string_view field) {
  constexpr std::size_t kMaxNameBytes = 63;
  constexpr std::array<std::string_view, 6> kSystemColumns{"tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"};
  std::string name(field);
  if (std::ranges::count(kSystemColumns, field.substr(0, field.find_last_not_of('_') + 1)) > 0) name += '_';
  if (!name.empty() && name.size() <= kMaxNameBytes && !name.contains('\0')) return name;
  return tables::shortened_column_name(name, field);
}

std::string covering_type(std::string_view current, std::string_view wanted) {
  if (current == wanted || current == "text") return std::string(current);
  if (current.ends_with("[]") && wanted.ends_with("[]")) {
    const auto element = covering_type(current.substr(0, current.size() - 2), wanted.substr(0, wanted.size() - 2));
    return element.empty() ? "" : element + "[]";
  }
  // Without a modifier, each type holds the values of those before it.
  static const std::vector<std::vector<std::string_view>> kFamilies{
      {"smallint", "integer", "bigint", "numeric"},
      {"real", "double precision"},
      {"character varying", "text"},
      {"jsonb", "json"},
      {"bit varying"},
      {"date", "timestamp without time zone"},
      {"timestamp with time zone"},
      {"time without time zone"},
      {"time with time zone"},
      {"interval"}};
  const auto one = without_type_modifier(current), other = without_type_modifier(wanted);
  for (const auto& family : kFamilies)
    if (const auto wider = std::max(std::ranges::find(family, one), std::ranges::find(family, other));
        wider != family.end())
      return std::string(*wider);
  return {};
}

}  // namespace flexi::connectors::postgres
