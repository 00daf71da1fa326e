// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/terms.hpp"

#include <algorithm>
#include <utility>

#include "rows/engine.hpp"
#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::tables {

namespace {

bool is_timestamp_type(Type type) { return type == Type::timestamp || type == Type::timestamptz; }
bool counts_as_number(Type type) { return type == Type::boolean || Term{.type = type}.is_number(); }

bool has_enum_type(const Schema& table, const Column& column) {
  return std::ranges::any_of(table.objects, [&column](auto& object) {
    return object.kind == "enum" && object.name == column.native_type;
  });
}

/// Source: https://dev.mysql.com/doc/refman/8.4/en/charset-binary-collations.html
bool has_padding_collation(std::string_view type) {
  const auto at = type.rfind(" COLLATE ");
  return at != type.npos && type.find("_nopad_", at) == type.npos && type.find("_0900_", at) == type.npos;
}

std::string padded_for(const std::string& text, const Column& column, std::string_view engine) {
  const auto length = rows::type_of(column, engine).value_or(rows::DataType()).length;
  const auto characters =
      static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
  return text + std::string(length - std::min(length, characters), ' ');
}

/// The operand with the highest gives its type to the others.
int rank_of_operand(const Term& value) {
  if (value.kind == Term::Kind::null) return 0;
  if (value.kind == Term::Kind::string) return 1;
  return value.is_number() ? 3 + static_cast<int>(value.type) : 2;
}

}  // namespace

std::string joined_sql(std::span<const Term> terms) {
  std::string list;
  for (const auto& term : terms) list += (list.empty() ? "" : ", ") + term.sql;
  return list;
}

Term Term::wrapped(std::string_view before, std::string_view after) const {
  return {.sql = std::string(before).append(sql).append(after),
          .type = type,
          .source = source,
          .mirror = mirror,
          .collation = collation};
}

Term Terms::fail() {
  has_failed_ = true;
  return {};
}

Type Terms::type_of(const Column& source, const Column& mirror) const {
  if (source.is_array || mirror.is_array) return Type::other;
  const bool is_text =
      source.type == Type::text || has_enum_type(pair_.source, source) || source.native_type.ends_with("citext");
  const bool holds_text =
      mirror.type == Type::text || has_enum_type(pair_.mirror, mirror) || mirror.native_type.ends_with("citext");
  if (is_text && holds_text) return Type::text;
  if (counts_as_number(source.type) && counts_as_number(mirror.type))
    return source.native_type.ends_with("_TEXT") ? Type::other : mirror.type;
  if (rows::engine_named(pair_.source.engine).has_dynamic_types)
    return counts_as_number(source.type) ? Type::other : mirror.type;
  if (is_timestamp_type(source.type) && is_timestamp_type(mirror.type)) return source.type;
  if (source.type == Type::time || mirror.type == Type::time) return Type::time;
  return source.type == mirror.type || (source.type == Type::uuid && holds_text) ? source.type : Type::other;
}

Term Terms::column(const Column& source, const Column& mirror) const {
  Term term{.sql = pair_.quote(mirror.name),
            .type = type_of(source, mirror),
            .kind = Term::Kind::column,
            .source = &source,
            .mirror = &mirror};
  if (term.is_number() && mirror.native_type.ends_with("_TEXT")) term.sql = "(" + term.sql + " + 0)";
  if (term.type != Type::text || mirror.type != Type::text) return term;
  const auto& declared = source.native_type;
  const bool is_fixed = !from_.fixed_text.empty() && declared.starts_with(from_.fixed_text);
  if (is_fixed) term.sql = "rtrim(" + term.sql + ")";
  term.collation = {.ignores_case = declared.ends_with("_ci") || structure_.has(Rule::Kind::ignores_case, source.name),
                    .ignores_padding = from_.has_checked_types ? has_padding_collation(declared) : is_fixed};
  return term;
}

Term Terms::name(const DdlToken& token) {
  const auto *source = find_in_any_case(pair_.source, token.text), *mirror = find_in_any_case(pair_.mirror, token.text);
  if (!source && from_.takes_names_for_strings && token.written.ends_with('"')) return string(token.text);
  return source && mirror ? column(*source, *mirror) : fail();
}

Term Terms::string(const std::string& text) {
  const bool may_be_damaged = from_.loses_wide_characters && text.contains('?');
  if (text.contains('\0') || may_be_damaged) return fail();
  return {.sql = pair_.literal(text), .type = Type::text, .kind = Term::Kind::string, .text = text};
}

Term Terms::number(const std::string& text) {
  const bool is_whole = text.find_first_not_of("-0123456789") == text.npos;
  return {.sql = text, .type = is_whole ? Type::integer : Type::decimal, .kind = Term::Kind::number, .text = text};
}

/// Takes only the casts that change no value.
Term Terms::cast(Term value, const DdlCursor& type) {
  if (value.kind == Term::Kind::null) return value;
  if (value.kind == Term::Kind::string) {
    if (!type.is("smallint integer bigint numeric real double")) return value;
    return runtime::is_json_number(value.text) ? number(value.text) : fail();
  }
  if (type.is("text") && value.type == Type::text) {
    const bool is_citext = value.source && value.source->native_type.ends_with("citext");
    if (value.collation) value.collation = {.ignores_case = value.collation->ignores_case && !is_citext};
    return value;
  }
  if (type.is("integer bigint") && (value.type == Type::integer || value.type == Type::boolean))
    return as_number(value);
  if (type.is("numeric") && value.is_number() && value.type != Type::real) return value;
  if (!type.is("double") || !value.is_number()) return fail();
  if (value.kind == Term::Kind::number) value.type = Type::real;
  return value;
}

Term Terms::as_condition(Term value) {
  if (value.type == Type::boolean || value.kind == Term::Kind::null) return value;
  if (!value.is_number()) return fail();
  return {.sql = value.at(Term::Precedence::sum) + " <> 0",
          .type = Type::boolean,
          .precedence = Term::Precedence::comparison};
}

Term Terms::as_number(Term value) {
  if (value.is_number()) return value;
  if (value.type != Type::boolean) return fail();
  if (value.kind == Term::Kind::number) return number(value.text);
  return {.sql = value.at(Term::Precedence::atom).append(to_.boolean_as_number), .type = Type::integer};
}

Term Terms::time_literal(const Term& value, const Term& model) {
  using Form = runtime::DateTime::Form;
  auto time = runtime::DateTime::parse(rows::with_zone_colon(value.text).value_or(value.text));
  if (!time || (time->form == Form::time) != (model.type == Type::time)) return fail();
  if (model.type == Type::date && time->form != Form::date) return fail();
  if (!is_timestamp_type(model.type)) return value;
  const bool has_zone = model.mirror->type == Type::timestamptz;
  const bool is_text = !to_.comparable_time.empty();
  time->form = Form::local;
  std::string text;
  time->append_to(text);
  if (!is_text) std::ranges::replace(text, 'T', ' ');
  if (has_zone) text += is_text ? "Z" : to_.utc_suffix;
  return string(text);
}

Term Terms::bytes_literal(const Term& value) {
  if (value.text == "\\x" && from_.bytes_prefix.ends_with("\\x")) return bytes_literal(string(""));
  if (std::ranges::any_of(value.text, [](unsigned char c) { return c == '\\' || c > '~'; })) return fail();
  return {.sql = std::string(to_.bytes_prefix) + runtime::to_hex(value.text) + "'", .type = Type::bytes};
}

Term Terms::converted(Term value, const Term& model) {
  if (value.kind == Term::Kind::null) return value;
  if (value.kind != Term::Kind::string) {
    if (model.is_number()) return as_number(value);
    return value.type == model.type && value.type != Type::other && value.type != Type::json ? value : fail();
  }
  if (model.type == Type::text || model.type == Type::uuid) return value;
  if (model.type == Type::bytes) return bytes_literal(value);
  if (rows::holds_dates(model.type) || model.type == Type::time) return time_literal(value, model);
  const bool takes_number = model.is_number() && model.kind == Term::Kind::column;
  return takes_number && runtime::is_json_number(value.text) ? number(value.text) : fail();
}

Term Terms::unify(List& values) {
  auto model = *std::ranges::max_element(values, {}, rank_of_operand);
  for (auto& value : values) {
    if (value.collation && model.collation && value.collation != model.collation) fail();
    if (value.collation) model.collation = value.collation;
    value = converted(std::move(value), model);
  }
  return model;
}

Term Terms::alternatives(List& values) {
  const bool has_string = std::ranges::count(values, Term::Kind::string, &Term::kind) > 0;
  auto result = unify(values).wrapped("", "");
  if (has_string && result.is_number()) return fail();
  if (from_.has_byte_order) result.collation.reset();
  return result;
}

Term Terms::assigned(Term value, const Term& column) {
  if (has_failed_ || value.kind == Term::Kind::null) return value;
  if (column.source->is_array) return fail();
  const bool is_literal = value.kind == Term::Kind::string || value.kind == Term::Kind::number;
  if (column.type == Type::boolean && is_literal) {
    // As a string, it also suits the number that the column may become.
    return string(value.text);
  }
  if (column.type == Type::other || column.type == Type::json) return is_literal ? string(value.text) : fail();
  if (column.type == Type::text && value.kind == Term::Kind::number) {
    const bool is_word = value.type == Type::boolean && !from_.boolean_as_number.empty();
    return is_word ? string(value.sql) : string(value.text);
  }
  const bool is_special_time = value.text.starts_with("0000-") || value.text.ends_with("infinity");
  if (rows::holds_dates(column.type) && is_special_time) return value;  // a server that lacks it refuses it
  const bool is_padded = !from_.has_checked_types && column.collation && column.collation->ignores_padding;
  if (is_padded && is_literal) return string(padded_for(value.text, *column.source, from_.name));
  auto result = converted(std::move(value), column);
  const bool is_whole = result.type == Type::integer || result.text.ends_with(".0");
  return column.type == Type::integer && !is_whole ? fail() : result;
}

}  // namespace flexi::tables
