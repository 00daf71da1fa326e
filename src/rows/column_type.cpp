// SPDX-License-Identifier: Apache-2.0
// The part of ColumnPlan that finds an exact type.
#include <algorithm>
#include <utility>

#include "rows/column_plan.hpp"
#include "rows/engine.hpp"
#include "rows/parsed_schemas.hpp"
#include "rows/stored_times.hpp"
#include "rows/value_fit.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::rows {

namespace {

/// Whether values that merely look like the inherited type would change their meaning in it.
bool contradicts(const DataType& declared, const DataType& inherited) {
  if (declared.kind == Kind::text) return inherited.kind != Kind::text && inherited.kind != Kind::json;
  return declared.kind == Kind::float64 && inherited.kind == Kind::float32;
}

/// Dates, times without a zone and times with one have no common type but text.
bool is_other_time_form(const SettledValues& earlier, Type type) {
  using Form = runtime::DateTime::Form;
  if (earlier.form != SettledValues::Form::time || !holds_dates(type)) return false;
  if (earlier.time_form == Form::date) return type != Type::date;
  return type != (earlier.time_form == Form::utc ? Type::timestamptz : Type::timestamp);
}

/// Of a value whose cell has been read.
Type family_of(const Token& value) {
  switch (value.is) {
    case Token::Is::boolean: return Type::boolean;
    case Token::Is::number: return Type::decimal;
    case Token::Is::string: return Type::text;
    default: return Type::json;
  }
}

const Token* find_non_finite(const Token& value) {
  const auto* found = std::find_if(&value, value.next(), [](const Token& token) {
    return token.text == "NaN" || token.text == "Infinity" || token.text == "-Infinity";
  });
  return found == value.next() ? nullptr : found;
}

/// For a decimal that declares more digits than can be stored, such as DECIMAL(65,30). Its values seldom use them.
std::optional<DataType> narrowed_decimal(const Column& column, std::string_view engine) {
  constexpr int kMaxScale = 18;
  const auto type = type_of(column, engine);
  if (!type || type->kind != Kind::decimal || type->precision <= kMaxDecimalDigits) return std::nullopt;
  return DataType{.kind = Kind::decimal, .precision = kMaxDecimalDigits, .scale = std::min(type->scale, kMaxScale)};
}

void remove_lengths(DataType& type) {
  type.length = 0;
  for (auto& child : type.children) remove_lengths(child);
}

std::size_t node_count(const DataType& type) {
  std::size_t count = 1;
  for (const auto& child : type.children) count += node_count(child);
  return count;
}

}  // namespace

void ColumnPlan::inherit(DataType type) {
  inherited_ = std::move(type);
  fits_inherited_ = true;
}

void ColumnPlan::fix(DataType type) {
  declared_ = std::move(type);
  is_fixed_ = true;
}

void ColumnPlan::declare(const Schema* schema) {
  settled_ = {};
  const auto* source = schema ? schema->find(name_) : nullptr;
  is_json_null_ = source && rows::is_json_null(*schema, name_);
  is_dynamic_ = schema && engine_named(schema->engine).has_dynamic_types && !(source && source->type == Type::json);
  refuses_non_finite_ = false;
  takes_midnights_ = false;
  stored_times_.reset();
  if (!source || is_fixed_) return;
  declare_type(*schema, *source);
  declare_stored_times(*schema);
  if (source->type == Type::date && !source->is_array && !stored_times_) declare_days();
  if (source->type != Type::decimal) return;
  extent_.expect_decimals();
  const auto holds_nan = [](const std::optional<DataType>& type) { return type && type->kind == Kind::json; };
  refuses_non_finite_ = !holds_nan(declared_) && !holds_nan(inherited_);
}

void ColumnPlan::declare_type(const Schema& schema, const Column& source) {
  declared_family_ = source.type;
  has_own_type_ = source.type == Type::other;
  if (has_values()) return;
  const auto narrowed = narrowed_decimal(source, schema.engine);
  is_narrowed_ = narrowed.has_value();
  declared_ = is_narrowed_ ? narrowed : storable_type(source, schema.engine);
  length_ = declared_ && declared_->length > 0 ? declared_->length : SIZE_MAX;
  if (declared_ && inherited_ && contradicts(*declared_, *inherited_)) fits_inherited_ = false;
}

void ColumnPlan::declare_stored_times(const Schema& schema) {
  stored_times_ = stored_times_of(schema, name_);
  // SQLite's times without a zone are in UTC, so they can join an earlier run's that had one.
  const bool has_zones = has_values() && declared_ && declared_->kind == Kind::timestamptz;
  if (!stored_times_ && has_zones && engine_named(schema.engine).has_dynamic_types) stored_times_ = Kind::timestamptz;
  if (!stored_times_ || *stored_times_ == Kind::text) return;
  const DataType type{.kind = *stored_times_};
  declared_family_ = type.family();
  if (has_values() || (inherited_ && !holds_dates(inherited_->family()))) return;
  declared_ = type;
  fits_inherited_ = inherited_ && (inherited_->kind != Kind::date || type.kind == Kind::date);
}

/// Among timestamps, a day is its midnight, as in a SQL table.
void ColumnPlan::declare_days() {
  if (!has_values() && !inherited_) return;
  const auto current = type();
  takes_midnights_ = current.family() == Type::timestamp;
  if (takes_midnights_) declared_ = current;
}

core::Result<void> ColumnPlan::read(Field& field, const Token& member, const runtime::CellOptions* cells) {
  if (cells && member.is == Token::Is::string) {
    read_cell(field, *cells);
    return core::ok();
  }
  const auto* found = refuses_non_finite_ && member.is != Token::Is::number ? find_non_finite(member) : nullptr;
  if (!found) return core::ok();
  const std::string cast = "*." + name_ + (member.size > 1 ? "=list(double)" : "=double");
  return core::invalid_argument(runtime::cell_problem(name_, found->text,
                                                      "does not fit a decimal (to keep it, add cast=" + cast +
                                                          " to the destination, or cast to text)"));
}

void ColumnPlan::read_cell(Field& field, const runtime::CellOptions& cells) {
  auto& value = field.value;
  auto [inferred, rewritten] = infer({.kind = runtime::JsonMember::Kind::string, .text = value.text}, true, cells, {});
  cells_.add_for_file(inferred.type, value.text);
  if (!declared_ && misfit_.empty() && is_other_time_form(settled_, inferred.type))
    misfit_ = runtime::cell_problem(name_, value.text, "does not fit " + type().str());
  if (!cells.is_null(value.text)) field.cell = value.text;
  if (inferred.is_rewritten) value.text = rewritten_ = std::move(rewritten);
  if (inferred.type == Type::other) value.is = Token::Is::null;
  if (inferred.type == Type::boolean) value.is = Token::Is::boolean;
  if (inferred.type == Type::integer || inferred.type == Type::decimal) value.is = Token::Is::number;
}

void ColumnPlan::add(Field& field, const Token& member, const Schema* schema, std::size_t& spare_nodes) {
  const auto is_json = [this] { return declared_ && declared_->kind == Kind::json; };
  if (is_json_null_ && member.is == Token::Is::null && is_json()) field.value.is = Token::Is::opaque;
  if (is_fixed_ || field.value.is == Token::Is::null) return;
  if (stored_times_ || takes_midnights_) convert_stored_time(field.value);
  if (declared_ && !fits(*declared_, field, Conversion::exact)) replace_declared_type(field, member, schema);
  if (member.text.size() > length_ && !fits_length(*declared_, member.text)) length_ = SIZE_MAX;
  if (fits_inherited_) fits_inherited_ = fits(*inherited_, field, Conversion::exact);
  is_all_text_ &= member.is == Token::Is::string;
  has_json_values_ |= member.is >= Token::Is::array || is_json();
  if (is_json()) return extent_.add({.is = Token::Is::opaque}, spare_nodes);
  inferred_.type = widened(inferred_.type, {.type = family_of(field.value)});
  extent_.add(member.size > 1 ? member : field.value, spare_nodes);
  // What is settled stays so, because an extent only grows. In some columns nothing ever is.
  constexpr std::size_t kValuesBetweenUpdates = 16;
  if (unsettled_count_ % kValuesBetweenUpdates == 0) settle();
  ++unsettled_count_;
  if (member.size == 1) return;
  const auto objects = std::count_if(member.first(), member.next(), [](auto& each) {
    return each.is == Token::Is::object || each.is == Token::Is::null;
  });
  most_objects_ = std::max(most_objects_, static_cast<std::size_t>(objects));
}

[[gnu::noinline]] void ColumnPlan::settle() {
  settled_ = extent_.settled();
  settled_.max_bytes = std::min(settled_.max_bytes, length_);
  if (declared_) settled_.restrict_to(*declared_);
  if (fits_inherited_) settled_.restrict_to(*inherited_);
  if (refuses_non_finite_ && settled_.is != Token::Is::number) settled_ = {};
}

/// Unless the column has a type that holds no times.
[[gnu::noinline]] void ColumnPlan::convert_stored_time(Token& value) {
  const auto& type = fits_inherited_ ? inherited_ : declared_;
  if (!type || !holds_dates(type->family())) return;
  auto time = stored_time_as(type->family(), value.text, value.is == Token::Is::number);
  if (!time) return;
  rewritten_ = std::move(*time);
  value = {.is = Token::Is::string, .text = rewritten_};
}

[[gnu::noinline]] void ColumnPlan::replace_declared_type(const Field& field, const Token& member,
                                                         const Schema* schema) {
  // The source's column may have been widened since the earlier rows.
  const auto* source = schema ? schema->find(member.name) : nullptr;
  const auto current = source ? storable_type(*source, schema->engine) : std::nullopt;
  auto wider = current ? covering_type(*declared_, *current) : std::nullopt;
  const bool is_number = wider && (wider->kind == Kind::decimal || is_integer(wider->kind));
  settled_ = {};
  if (is_number && can_store(*wider) && fits(*wider, field, Conversion::exact)) {
    declared_ = std::move(wider);
    return;
  }
  misfit_ = runtime::cell_problem(name_, member.text, "does not fit " + declared_->str());
  const bool has_become_text =
      current && current->kind == Kind::text && member.is == Token::Is::string && declared_->children.empty();
  declared_.reset();
  if (has_become_text) declared_.emplace().kind = Kind::text;
  length_ = SIZE_MAX;
}

/// The narrowest of its family.
DataType ColumnPlan::inferred_type() const {
  const auto* earlier = inherited_ ? &*inherited_ : nullptr;
  const auto form = extent_.form();
  const bool was_json = earlier && earlier->kind == Kind::json;
  if (!has_values()) return {.kind = Kind::text};
  if (has_json_values_)
    return was_json || form == Token::Is::opaque ? DataType{.kind = Kind::json} : extent_.nested_type(earlier);
  if (earlier && earlier->kind == Kind::text) return {.kind = Kind::text};  // which holds every scalar
  if (inferred_.type.type == Type::boolean) return {.kind = Kind::boolean};
  if (inferred_.type.type == Type::decimal) {
    auto number = extent_.number_type(earlier);
    // A cell is text if it can be no number.
    return number.kind == Kind::json && (is_all_text_ || is_dynamic_) ? DataType{.kind = Kind::text} : number;
  }
  return {.kind = form == Token::Is::string ? extent_.time_kind() : Kind::text};
}

DataType ColumnPlan::limited_or_nested_type() const {
  if (inherited_ && !is_fixed_ && !has_values()) return *inherited_;
  if (declared_ && (is_fixed_ || !fits_inherited_)) return *declared_;
  auto type = fits_inherited_ ? *inherited_ : inferred_type();
  // Each object takes room for all fields of its type, however few it has.
  constexpr std::size_t kMaxSlotsOfValue = 4'000'000;
  if (most_objects_ * node_count(type) > kMaxSlotsOfValue) return {.kind = Kind::json};
  return type;
}

DataType ColumnPlan::type() const {
  auto type = limited_or_nested_type();
  type.name = name_;
  remove_lengths(type);
  return type;
}

DataType ColumnPlan::type_after(const DataType& stored, bool keeps_rows) const {
  auto wanted = type();
  if (!wanted.children.empty()) wanted = {.kind = Kind::json};
  wanted.name = stored.name;
  if (is_fixed_ || !inherited_) return wanted;
  if (keeps_rows && stored.kind == Kind::text) return stored;
  if (auto covering = covering_type(stored, wanted); covering && can_store(*covering)) return std::move(*covering);
  if (keeps_rows && !are_alike(stored.family(), wanted.family())) return {.kind = Kind::text, .name = stored.name};
  return wanted;
}

std::optional<DataType> ColumnPlan::limited_type() const {
  if (!declared_ || declared_->length == 0 || (!is_fixed_ && length_ == SIZE_MAX)) return std::nullopt;
  if (type().kind != declared_->kind) return std::nullopt;
  auto limited = *declared_;
  limited.name = name_;
  return limited;
}

bool ColumnPlan::depends_on_values() const {
  if (is_narrowed_) return true;
  return !declared_ && !(has_own_type_ && has_values() && type().kind == Kind::text);
}

void ColumnPlan::extend_text_note(std::optional<core::Diagnostic>& note) const {
  if (!declared_ && type().kind == Kind::text) cells_.extend_file_note(note, name_);
}

std::string ColumnPlan::misfit() const {
  return misfit_.empty() || fits_inherited_ ? "" : misfit_ + ", so the column is " + type().str();
}

}  // namespace flexi::rows
