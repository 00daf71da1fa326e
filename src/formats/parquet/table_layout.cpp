// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/table_layout.hpp"

#include <algorithm>
#include <utility>

#include "formats/parquet/conversion.hpp"
#include "rows/engine.hpp"
#include "rows/inference.hpp"
#include "rows/short_text.hpp"
#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::parquet {

namespace {

bool field_fits(const DataType& type, const Field& field, const Token& member, Conversion conversion) {
  return member.size > 1 ? fits(type, member, conversion) : fits(type, stored_value(field, type.kind), conversion);
}

runtime::JsonMember member_of(const Token& token) {
  using Member = runtime::JsonMember::Kind;
  return {token.name, token.is == Token::Is::string ? Member::string : Member::scalar, token.text};
}

/// A table of a server has the same columns in every row, and its values have their declared types.
bool is_closed(const rows::Schema* schema) {
  if (!schema) return false;
  const auto& engine = rows::engine_named(schema->engine);
  return !engine.uses_data_types && !engine.has_dynamic_types;
}

/// Whether values that merely look like the inherited type would change their meaning in it.
bool contradicts(const DataType& declared, const DataType& inherited) {
  if (declared.kind == Kind::text) return inherited.kind != Kind::text && inherited.kind != Kind::json;
  return declared.kind == Kind::float64 && inherited.kind == Kind::float32;
}

bool is_json_text(const rows::Schema* schema, const Token& member) {
  const auto* source = schema && member.is == Token::Is::string ? schema->find(member.name) : nullptr;
  if (!source || source->type != rows::Type::text) return false;
  return rows::may_hold_json_text(*source, rows::engine_named(schema->engine)) && runtime::is_json(member.text);
}

void remove_lengths(DataType& type) {
  type.length = 0;
  for (auto& child : type.children) remove_lengths(child);
}

Token::Is token_kind(tables::Value::Kind kind) {
  switch (kind) {
    case tables::Value::Kind::null: return Token::Is::null;
    case tables::Value::Kind::boolean: return Token::Is::boolean;
    case tables::Value::Kind::number: return Token::Is::number;
    case tables::Value::Kind::json: return Token::Is::opaque;
    default: return Token::Is::string;
  }
}

/// Dates, times without a zone and times with one have no common type but text.
bool is_other_time_form(const SettledValues& earlier, rows::Type type) {
  if (earlier.form != SettledValues::Form::time || !rows::holds_dates(type)) return false;
  if (earlier.time_form == Moment::Form::date) return type != rows::Type::date;
  return type != (earlier.time_form == Moment::Form::utc ? rows::Type::timestamptz : rows::Type::timestamp);
}

std::size_t node_count(const DataType& type) {
  std::size_t count = 1;
  for (const auto& child : type.children) count += node_count(child);
  return count;
}

}  // namespace

TableLayout::TableLayout(const LayoutRules& rules)
    : casts_(rules.casts), max_columns_(kMaxTableColumns + rules.inherited.size()),
      converts_(!rules.fixed.empty() || !rules.casts.empty()) {
  for (const auto& type : rules.inherited) {
    auto& column = column_named(type.name);
    column.inherited = type;
    column.fits_inherited = true;
    casts_.type_for(nullptr, type.name);  // its cast counts as used, even if no record has the field
  }
  for (const auto& type : rules.fixed) {
    auto& column = column_named(type.name);
    column.declared = type;
    column.is_fixed = true;
    column.rules = rules_of(type);
  }
}

TableLayout::Column& TableLayout::column_named(const std::string& name) {
  const auto [entry, is_new] = by_lower_name_.emplace(runtime::in_lower_case(name), columns_.size());
  if (is_new) columns_.push_back({.name = name});
  return columns_[entry->second];
}

core::Result<void> TableLayout::add(const FileRecord& record, std::vector<Field>& row) {
  const auto* object = tokens_.parse(record.value);
  if (!object || object->is != Token::Is::object)
    return core::invalid_argument(std::string("a message for a Parquet file must be a JSON object") +
                                  (record.value.size() > JsonTokens::kMaxTokens ? " of at most 1,000,000 values" : ""));
  FLEXI_TRY(adopt_conventions(record));
  const auto known = columns_.size();
  if (auto assigned = assign_columns(*object, record.is_csv_row, row); !assigned) {
    matched_names_ = 0;
    for (; columns_.size() > known; columns_.pop_back())
      by_lower_name_.erase(runtime::in_lower_case(columns_.back().name));
    return assigned;
  }
  for (const auto& [position, member] : unsettled_) observe(row[position], *member);
  return core::ok();
}

core::Result<void> TableLayout::adopt_conventions(const FileRecord& record) {
  if (record.is_csv_row || converts_) {
    FLEXI_TRY(converter_.begin_row({.record = {}, .is_csv_row = record.is_csv_row, .cell_format = record.cell_format}));
  }
  if (record.schema == schema_text_) return core::ok();
  FLEXI_TRY(schema_, schemas_.get(record.schema));
  schema_text_ = record.schema;
  ++schema_number_;
  matched_names_ = 0;
  return core::ok();
}

[[gnu::always_inline]] inline bool TableLayout::take_settled(Column& column, Field& field, bool has_cells) {
  auto& value = field.value;
  if (value.is == Token::Is::null) return !column.is_json_null;
  const bool is_cell = has_cells && value.is == Token::Is::string;
  const bool ends_text = column.is_all_text && value.is != Token::Is::string;
  if (ends_text || !column.settled.contains(value, is_cell, field.parsed)) return false;
  if (!is_cell) return true;
  const bool is_text = column.settled.form == SettledValues::Form::text;
  column.cells.add_for_file(is_text ? rows::Type::text : rows::Type::decimal, value.text);  // all others count alike
  field.cell = value.text;
  value.is = column.settled.is;
  return true;
}

[[gnu::noinline]] void TableLayout::settle(Column& column) {
  auto& settled = column.settled;
  settled = column.profile.settled();
  settled.max_bytes = std::min(settled.max_bytes, column.length);
  if (column.declared) settled.restrict_to(*column.declared);
  if (column.fits_inherited) settled.restrict_to(*column.inherited);
  if (column.refuses_non_finite && settled.is != Token::Is::number) settled = {};
}

[[gnu::noinline]] core::Result<void> TableLayout::match_columns(const Token& object) {
  ++record_number_;
  matched_.clear();
  for (const auto* member = object.first(); member != object.next(); member = member->next()) {
    auto index = matched_.empty() ? 0 : matched_.back() + 1;
    if (index == columns_.size() || !rows::is_same_text(columns_[index].name, member->name)) {
      FLEXI_TRY(index, find_or_add_column(member->name));
    }
    auto& column = columns_[index];
    if (column.last_record == record_number_)
      return core::invalid_argument("the field \"" + column.name +
                                    "\" occurs twice, or differs from another only in case: rename it with a step");
    column.last_record = record_number_;
    if (column.last_schema != schema_number_) apply_schema(column);
    column.last_schema = schema_number_;
    matched_.push_back(index);
  }
  if (columns_.empty())
    return core::invalid_argument("the first message for a Parquet file must have at least one field");
  matched_names_ = tokens_.names_version();
  return core::ok();
}

core::Result<void> TableLayout::assign_columns(const Token& object, bool has_cells, std::vector<Field>& row) {
  if (matched_names_ != tokens_.names_version()) [[unlikely]] {
    FLEXI_TRY(match_columns(object));
  }
  row.resize(matched_.size());
  unsettled_.clear();
  const auto& cells = converter_.cells();
  const bool is_plain =
      !has_cells || (cells.null.empty() && cells.dates.empty() && (cells.decimal.empty() || cells.decimal == "."));
  auto* const columns = columns_.data();
  const auto* member = object.first();
  for (auto* field = row.data(); const auto index : matched_) {
    field->column = index;
    field->value.is = member->is;
    field->value.text = member->text;
    field->nested = nullptr;
    field->cell.reset();
    field->parsed.form = ParsedValue::Form::unknown;
    if (!is_plain || !take_settled(columns[index], *field, has_cells)) [[unlikely]] {
      unsettled_.emplace_back(field - row.data(), member);
      FLEXI_TRY(take_unsettled(*field, *member, has_cells));
    }
    ++field;
    member = member->next();
  }
  return core::ok();
}

[[gnu::noinline]] core::Result<void> TableLayout::take_unsettled(Field& field, const Token& member, bool has_cells) {
  const auto& column = columns_[field.column];
  if (member.size > 1) field.nested = &member;
  if (column.is_fixed) return convert(field, member);
  if (has_cells && member.is == Token::Is::string) infer_cell(field);
  else if (column.refuses_non_finite && member.is != Token::Is::number) return refuse_non_finite(column, member);
  return core::ok();
}

core::Result<std::size_t> TableLayout::find_or_add_column(std::string_view name) {
  auto lower = runtime::in_lower_case(name);
  if (const auto found = by_lower_name_.find(lower); found != by_lower_name_.end()) return found->second;
  if (!is_storable_name(name))
    return core::invalid_argument("a field's name is empty or contains NUL: rename it with a step");
  if (columns_.size() >= max_columns_)
    return core::invalid_argument("the field \"" + std::string(name) + "\" exceeds the limit of " +
                                  std::to_string(kMaxTableColumns) + " columns");
  by_lower_name_.emplace(std::move(lower), columns_.size());
  columns_.push_back({.name = std::string(name)});
  return columns_.size() - 1;
}

core::Result<void> TableLayout::convert(Field& field, const Token& member) {
  const auto& column = columns_[field.column];
  const auto refusal = [&](const std::string& problem) {
    return core::invalid_argument(runtime::cell_problem(column.name, member.text, problem));
  };
  if (column.declared->kind == Kind::json && is_json_text(schema_, member)) {
    field.value = {.is = Token::Is::opaque, .text = member.text};
    return core::ok();
  }
  const bool is_scalar = member.is == Token::Is::number || member.is == Token::Is::boolean;
  if (member.is == Token::Is::string || (is_scalar && column.is_cast)) {
    const auto value = column.is_cast ? cast_value(converter_, member_of(member), column.rules)
                                      : converter_.convert(member_of(member), column.rules);
    if (!value) return refusal(value.error().message);
    field.value = {.is = token_kind(value.value().kind), .text = value.value().text};
  }
  if (field_fits(*column.declared, field, member, Conversion::requested)) return core::ok();
  return refusal("does not fit " + column.declared->str() + " (change the option " +
                 (column.is_cast ? "cast)" : "types)"));
}

core::Result<void> TableLayout::refuse_non_finite(const Column& column, const Token& member) {
  for (const auto* token = &member; token != member.next(); ++token) {
    if (token->text != "NaN" && token->text != "Infinity" && token->text != "-Infinity") continue;
    const std::string cast = "*." + column.name + (member.size > 1 ? "=list(double)" : "=double");
    return core::invalid_argument(runtime::cell_problem(column.name, token->text,
                                                        "does not fit a Parquet decimal (to keep it, add cast=" + cast +
                                                            " to the destination, or cast to text)"));
  }
  return core::ok();
}

void TableLayout::infer_cell(Field& field) {
  auto& value = field.value;
  auto [inferred, rewritten] =
      rows::infer_value({.kind = runtime::JsonMember::Kind::string, .text = value.text}, true, converter_.cells());
  auto& column = columns_[field.column];
  column.cells.add_for_file(inferred.type, value.text);
  if (!column.declared && column.misfit.empty() && is_other_time_form(column.settled, inferred.type))
    column.misfit = runtime::cell_problem(column.name, value.text, "does not fit " + type_of(column).str());
  if (!converter_.cells().is_null(value.text)) field.cell = value.text;
  if (inferred.is_rewritten) value.text = converter_.keep(std::move(rewritten));
  if (inferred.type == rows::Type::other) value.is = Token::Is::null;
  if (inferred.type == rows::Type::boolean) value.is = Token::Is::boolean;
  if (inferred.type == rows::Type::integer || inferred.type == rows::Type::decimal) value.is = Token::Is::number;
}

void TableLayout::apply_schema(Column& column) {
  column.settled = {};
  has_open_schema_ |= !is_closed(schema_);
  const auto* source = schema_ ? schema_->find(column.name) : nullptr;
  const auto marks_it = [&column](const rows::NativeObject& object) {
    return object.kind == rows::kJsonNullKind && object.name == column.name;
  };
  column.is_json_null = source && std::ranges::any_of(schema_->objects, marks_it);
  const bool holds_json = source && source->type == rows::Type::json;
  column.is_dynamic = schema_ && rows::engine_named(schema_->engine).has_dynamic_types && !holds_json;
  column.refuses_non_finite = false;
  column.stored_times.reset();
  auto cast = casts_.type_for(schema_, column.name);
  if (column.is_fixed) return;
  if (cast && !column.profile.has_values()) {
    column.rules = rules_of(*cast);
    column.declared = std::move(cast);
    column.is_fixed = column.is_cast = true;
    return;
  }
  if (!source) return;

  column.has_own_type = source->type == rows::Type::other;
  if (!column.profile.has_values()) {
    column.declared = declared_type(*source, schema_->engine);
    column.length = column.declared && column.declared->length > 0 ? column.declared->length : SIZE_MAX;
    if (column.declared && column.inherited && contradicts(*column.declared, *column.inherited))
      column.fits_inherited = false;
  }
  declare_stored_times(column);
  if (source->type != rows::Type::decimal) return;
  column.profile.expect_decimals();
  const auto holds_nan = [](const std::optional<DataType>& type) { return type && type->kind == Kind::json; };
  column.refuses_non_finite = !holds_nan(column.declared) && !holds_nan(column.inherited);
}

void TableLayout::declare_stored_times(Column& column) {
  auto kind = rows::stored_times_of(*schema_, column.name);
  // SQLite's times without a zone are in UTC, so they can join an earlier run's that had one.
  const bool has_zones = column.profile.has_values() && column.declared && column.declared->kind == Kind::timestamptz;
  if (!kind && has_zones && rows::engine_named(schema_->engine).has_dynamic_types) kind = Kind::timestamptz;
  if (!kind) return;
  column.stored_times = kind;
  converts_ = true;
  if (column.profile.has_values() || *kind == Kind::text) return;
  if (column.inherited && !rows::holds_dates(column.inherited->family())) return;
  column.declared = DataType{.kind = *kind};
  column.fits_inherited = column.inherited && (column.inherited->kind != Kind::date || *kind == Kind::date);
}

[[gnu::noinline]] void TableLayout::convert_stored_time(const Column& column, Token& value) {
  const auto& type = column.fits_inherited ? column.inherited : column.declared;
  if (!type || !rows::holds_dates(type->family())) return;
  if (auto time = rows::stored_time_as(type->family(), value.text, value.is == Token::Is::number))
    value = {.is = Token::Is::string, .text = converter_.keep(std::move(*time))};
}

[[gnu::noinline]] void TableLayout::replace_declared_type(Column& column, const Field& field,
                                                          const Token& member) const {
  // The source's column may have been widened since the earlier rows.
  const auto* source = schema_ ? schema_->find(member.name) : nullptr;
  const auto current = source ? declared_type(*source, schema_->engine) : std::nullopt;
  auto wider = current ? rows::covering_type(*column.declared, *current) : std::nullopt;
  const bool is_number = wider && (wider->kind == Kind::decimal || rows::is_integer(wider->kind));
  column.settled = {};
  if (is_number && can_store(*wider) && field_fits(*wider, field, member, Conversion::exact)) {
    column.declared = std::move(wider);
    return;
  }
  column.misfit = runtime::cell_problem(column.name, member.text, "does not fit " + column.declared->str());
  const bool has_become_text =
      current && current->kind == Kind::text && member.is == Token::Is::string && column.declared->children.empty();
  column.declared.reset();
  if (has_become_text) column.declared.emplace().kind = Kind::text;
  column.length = SIZE_MAX;
}

[[gnu::always_inline]] inline void TableLayout::observe(Field& field, const Token& member) {
  auto& column = columns_[field.column];
  if (column.is_json_null && member.is == Token::Is::null && column.declared && column.declared->kind == Kind::json)
    field.value.is = Token::Is::opaque;
  if (column.is_fixed || field.value.is == Token::Is::null) return;
  if (column.stored_times) convert_stored_time(column, field.value);
  if (column.declared && !field_fits(*column.declared, field, member, Conversion::exact))
    replace_declared_type(column, field, member);
  if (member.text.size() > column.length && !fits_length(*column.declared, member.text)) column.length = SIZE_MAX;
  if (column.fits_inherited) column.fits_inherited = field_fits(*column.inherited, field, member, Conversion::exact);
  column.is_all_text &= member.is == Token::Is::string;
  column.has_containers |= member.is >= Token::Is::array;
  if (column.declared && column.declared->kind == Kind::json)
    return column.profile.add({.is = Token::Is::opaque}, spare_nodes_);
  column.profile.add(member.size > 1 ? member : field.value, spare_nodes_);
  // What is settled stays so, because a profile only grows. In some columns nothing ever is.
  constexpr std::size_t kValuesBetweenUpdates = 16;
  if (column.observed % kValuesBetweenUpdates == 0) settle(column);
  ++column.observed;
  if (member.size == 1) return;
  const auto objects = std::count_if(member.first(), member.next(), [](auto& each) {
    return each.is == Token::Is::object || each.is == Token::Is::null;
  });
  column.most_objects = std::max(column.most_objects, static_cast<std::size_t>(objects));
}

DataType TableLayout::type_of(const Column& column) {
  if (column.inherited && !column.is_fixed && !column.profile.has_values()) return *column.inherited;
  if (column.declared && (column.is_fixed || !column.fits_inherited)) return *column.declared;
  const auto* inherited = column.inherited ? &*column.inherited : nullptr;
  auto type = column.fits_inherited ? *inherited : column.profile.type(inherited);
  const bool is_plain = column.is_all_text || (column.is_dynamic && !column.has_containers);
  if (!column.fits_inherited && type.kind == Kind::json && is_plain) return {.kind = Kind::text};
  // Each object takes room for all fields of its type, however few it has.
  constexpr std::size_t kMaxSlotsOfValue = 4'000'000;
  if (column.most_objects * node_count(type) > kMaxSlotsOfValue) return {.kind = Kind::json};
  return type;
}

std::vector<DataType> TableLayout::types() const {
  std::vector<DataType> types;
  for (const auto& column : columns_) {
    auto& type = types.emplace_back(type_of(column));
    type.name = column.name;
    remove_lengths(type);
  }
  return types;
}

std::vector<std::string> TableLayout::field_names() const {
  std::vector<std::string> names;
  for (const auto& column : columns_)
    if (column.last_record != 0) names.push_back(column.name);
  return names;
}

std::vector<DataType> TableLayout::limited_types() const {
  std::vector<DataType> types;
  for (const auto& column : columns_) {
    if (!column.declared || column.declared->length == 0 || (!column.is_fixed && column.length == SIZE_MAX)) continue;
    if (type_of(column).kind == column.declared->kind) types.emplace_back(*column.declared).name = column.name;
  }
  return types;
}

std::vector<TypeChange> TableLayout::changes() const {
  std::vector<TypeChange> changes;
  const auto all = types();
  for (std::size_t i = 0; i < all.size() && columns_[i].inherited; ++i) {
    TypeChange change{.column = all[i].name, .from = columns_[i].inherited->str(), .to = all[i].str()};
    if (change.from != change.to) changes.push_back(std::move(change));
  }
  return changes;
}

bool TableLayout::depends_on_values() const {
  const auto is_open = [](const Column& column) {
    if (column.declared || column.last_record == 0) return false;
    return !(column.has_own_type && column.profile.has_values() && type_of(column).kind == Kind::text);
  };
  return has_open_schema_ || std::ranges::any_of(columns_, is_open);
}

std::optional<core::Diagnostic> TableLayout::loss() const {
  auto note = casts_.unused();
  if (note) return note;
  for (const auto& column : columns_)
    if (!column.declared && type_of(column).kind == Kind::text) column.cells.extend_file_note(note, column.name);
  if (note) return note;
  std::string widened;
  for (const auto& column : columns_)
    if (!column.misfit.empty() && !column.fits_inherited)
      widened += (widened.empty() ? "" : "; ") + column.misfit + ", so the column is " + type_of(column).str();
  if (!widened.empty())
    return core::Diagnostic{"column-widened"_code, widened,
                            "to refuse such rows instead, choose the type with the option cast"};
  const auto kept = std::ranges::find_if(columns_, [](const Column& column) {
    return column.stored_times == Kind::text && !rows::holds_dates(type_of(column).family());
  });
  if (kept == columns_.end()) return std::nullopt;
  return core::Diagnostic{"times-kept-as-stored"_code,
                          "the column " + kept->name + " is copied as text or numbers, because some of its values " +
                              "are no times, or their unit is uncertain",
                          "correct those values"};
}

}  // namespace flexi::formats::parquet
