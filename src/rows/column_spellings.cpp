// SPDX-License-Identifier: Apache-2.0
#include "rows/column_spellings.hpp"

#include <strings.h>

#include <algorithm>

#include "rows/column_notes.hpp"
#include "rows/inference.hpp"
#include "runtime/text/cell_format.hpp"

namespace flexi::rows {

namespace {

/// After so many rows and bytes, a column that inference understands is left to it, so that its rows need not wait.
constexpr std::uint64_t kRowsToSettle = 1'000, kBytesToSettle = 8 << 20;
constexpr std::size_t kMaxSpelledColumns = 16'384, kMaxMisfitBytes = 200;

using SpelledForm = ColumnSpellings::Form;

bool is_number_form(SpelledForm form) {
  return form == SpelledForm::number || form == SpelledForm::grouped || form == SpelledForm::comma ||
         form == SpelledForm::exact;
}

bool is_ordered_form(SpelledForm form) {
  return form == SpelledForm::dmy || form == SpelledForm::mdy || form == SpelledForm::dotted_dmy ||
         form == SpelledForm::undotted_mdy;
}

}  // namespace

std::string_view boolean_word(std::string_view text) {
  for (const std::string_view word : {"true", "false"})
    if (text.size() == word.size() && ::strncasecmp(text.data(), word.data(), word.size()) == 0) return word;
  return {};
}

bool ColumnSpellings::Spelling::is_postponed() const {
  return precedes_steps && fits_number && numbers.is_clear() && numbers.needs_new_column();
}

ColumnSpellings::Form ColumnSpellings::Spelling::date_form() const {
  if (fits_dmy && !fits_mdy) return undotted.shows_order || earlier == Form::dmy ? Form::dmy : Form::dotted_dmy;
  if (fits_mdy && !fits_dmy) return dotted.shows_order || earlier == Form::mdy ? Form::mdy : Form::undotted_mdy;
  return is_ordered_form(earlier) ? earlier : Form::date;
}

bool ColumnSpellings::Spelling::is_ambiguous() const {
  if (is_settled || !(fits_dmy || fits_mdy)) return false;
  switch (date_form()) {
    case Form::date: return dotted.needs_order || undotted.needs_order;
    case Form::dotted_dmy: return undotted.needs_order;
    case Form::undotted_mdy: return dotted.needs_order;
    default: return false;
  }
}

SpelledDate::Order ColumnSpellings::Spelling::order() const {
  const bool is_month_first = date_form() == Form::mdy || date_form() == Form::undotted_mdy;
  return is_month_first ? SpelledDate::Order::mdy : SpelledDate::Order::dmy;
}

bool ColumnSpellings::Spelling::is_text() const {
  return stays_text || !misfit.empty() || is_ambiguous() || (fits_number && !example.empty() && !numbers.is_clear());
}

ColumnSpellings::Form ColumnSpellings::Spelling::form() const {
  if (is_text()) return is_new && (numbers.has_numbers() || earlier == Form::widened) ? Form::widened : Form::text;
  if (is_postponed()) return Form::unknown;
  if (fits_number && numbers.has_decimal_commas()) return Form::comma;
  if (fits_number && numbers.has_exact_digits()) return Form::exact;
  if (fits_number && earlier == Form::comma && numbers.has_fractions() && !numbers.has_groups()) return Form::number;
  if (type() == Type::other) return Form::unknown;
  if (fits_boolean) return Form::boolean;
  if (fits_number && earlier == Form::comma && !numbers.has_fractions()) return earlier;
  if (fits_number) return numbers.has_groups() ? Form::grouped : Form::number;
  return date_form();
}

Type ColumnSpellings::Spelling::type() const {
  if (is_settled || stays_text || is_ambiguous() || is_postponed()) return Type::other;
  if (fits_number && (!numbers.is_respelled() || !numbers.is_clear())) return Type::other;
  if (fits_number) return numbers.has_fractions() ? Type::decimal : Type::integer;
  if (example.empty()) return Type::other;
  if (fits_boolean) return Type::boolean;
  if (has_zones) return Type::timestamptz;
  return has_clocks ? Type::timestamp : Type::date;
}

std::optional<std::string> ColumnSpellings::Spelling::respelled(std::string_view text) const {
  if (fits_boolean) return std::string(boolean_word(text));
  if (fits_number) return numbers.respelled(text);
  const auto date = SpelledDate::parse(text);
  return date->iso_text(order(), !date->clock.empty() || (has_clocks && has_days));
}

bool ColumnSpellings::needs_rows() const { return rows_ < kRowsToSettle || unsettled_ > 0; }

bool ColumnSpellings::parse(const Row& row) {
  if (row.cell_format != cell_format_) {
    cell_format_ = row.cell_format;
    options_ = runtime::with_cell_format({}, cell_format_);
  }
  by_name_.begin_row();
  return parser_.parse(row);
}

bool ColumnSpellings::is_missing(const runtime::JsonMember& field, const Row& row) const {
  if (field.kind != runtime::JsonMember::Kind::string) return field.kind == runtime::JsonMember::Kind::null;
  return (row.is_csv_row && field.text.empty()) || options_.is_null(field.text);
}

void ColumnSpellings::observe(const Row& row) {
  if (!needs_rows()) return;
  ++rows_;
  if (!parse(row)) return;
  for (const auto& field : parser_.members()) {
    constexpr std::size_t kSyntaxBytes = 6;  // of a member in JSON, so that the encoding does not matter
    bytes_ += field.name.size() + field.text.size() + kSyntaxBytes;
    auto* column = by_name_.find(field.name);
    if (!column) {
      if (columns_.size() == kMaxSpelledColumns) continue;
      column = &add_column(field.name, row);
    }
    if (!column->is_settled && !is_missing(field, row)) add_value(*column, field, row);
    if (may_settle(*column)) settle(*column);
  }
}

/// A file that has a word for gaps in one column may have it in any row of the others.
bool ColumnSpellings::may_settle(const Spelling& column) const {
  if (bytes_ < kBytesToSettle || column.is_settled || column.first_row == 0) return false;
  if (!column.example.empty() || rows_ - column.first_row < kRowsToSettle) return false;
  const bool was_respelled = is_number_form(column.earlier) && column.earlier != Form::exact;
  return !column.fits_number || !(has_gaps_ || was_respelled || column.numbers.may_be_doubles());
}

ColumnSpellings::Spelling& ColumnSpellings::add_column(std::string_view name, const Row& row) {
  auto& column = *columns_.emplace_back(&by_name_.add(name, {.name = std::string(name)}));
  ++unsettled_;
  if (const auto found = scope_.earlier.find(column.name); found != scope_.earlier.end())
    column.earlier = found->second;
  column.stays_text = scope_.keeps_rows && (column.earlier == Form::text || column.earlier == Form::widened);
  column.is_new = scope_.is_new && scope_.is_new(name) && !(scope_.has_cast && scope_.has_cast(name));
  column.precedes_steps = scope_.precedes_steps;
  column.numbers =
      SpelledNumbers({.has_numbers = is_number_form(column.earlier),
                      .has_groups = column.earlier == Form::grouped,
                      .has_exact_digits = scope_.keeps_rows && column.earlier == Form::exact,
                      .has_decimal_commas = column.earlier == Form::comma,
                      .is_new = column.is_new});
  const auto schema = schemas_.get(row.schema);
  const bool is_declared = schema && schema.value() && schema.value()->find(name);
  if (is_declared || (scope_.is_text && scope_.is_text(name))) settle(column);
  return column;
}

void ColumnSpellings::add_value(Spelling& column, const runtime::JsonMember& field, const Row& row) {
  const bool is_string = field.kind == runtime::JsonMember::Kind::string;
  const bool may_be_number = is_string || field.kind == runtime::JsonMember::Kind::scalar;
  column.fits_number = column.fits_number && may_be_number && column.numbers.add(field, row.is_csv_row, options_);
  if (!is_string && !column.fits_number) return settle(column);
  has_gaps_ |= column.fits_number && column.numbers.has_gaps();
  if (column.first_row == 0) {
    column.first_row = rows_;
    ++candidates_;
  }
  column.fits_boolean &= scope_.has_booleans && row.is_csv_row && !boolean_word(field.text).empty();
  if (column.fits_dmy || column.fits_mdy) add_date(column, field.text);
  const auto is_text = [&] { return infer_value(field, row.is_csv_row, options_).type.type == Type::text; };
  if (!column.fits_boolean && !column.fits_number && !column.fits_dmy && !column.fits_mdy) {
    if (must_keep(column.earlier) || !column.example.empty() || is_text())
      column.misfit = field.text.empty() ? " " : field.text.substr(0, kMaxMisfitBytes);
    return settle(column);
  }
  if (column.example.empty() && ((column.has_clocks && column.has_days) || is_text())) column.example = field.text;
}

void ColumnSpellings::add_date(Spelling& column, std::string_view text) const {
  const auto date = scope_.has_dates ? SpelledDate::parse(text) : std::nullopt;
  const bool fits_dmy = date && date->exists(SpelledDate::Order::dmy) && options_.dates != "mdy";
  const bool fits_mdy = date && date->exists(SpelledDate::Order::mdy) && options_.dates != "dmy";
  column.fits_dmy &= fits_dmy;
  column.fits_mdy &= fits_mdy;
  if (!date) return;
  auto& notation = date->has_dots ? column.dotted : column.undotted;
  notation.shows_order |= fits_dmy != fits_mdy;
  notation.needs_order |= date->needs_order && date->first != date->second;
  column.has_clocks |= !date->clock.empty();
  column.has_days |= date->clock.empty() && scope_.adds_midnight;
  column.has_zones |= !date->zone.empty();
  column.lacks_zones |= date->zone.empty();
  if (column.has_zones && column.lacks_zones) column.fits_dmy = column.fits_mdy = false;
}

void ColumnSpellings::settle(Spelling& column) {
  if (column.is_settled) return;
  column.is_settled = true;
  --unsettled_;
  if (column.first_row > 0) --candidates_;
}

Type ColumnSpellings::type_of(std::string_view column) const {
  const auto found = std::ranges::find(columns_, column, &Spelling::name);
  return found == columns_.end() ? Type::other : (*found)->type();
}

bool ColumnSpellings::respells() const {
  return std::ranges::any_of(columns_, [](const Spelling* column) { return column->type() != Type::other; });
}

Row ColumnSpellings::respell(const Row& row) {
  if (!parse(row)) return row;
  texts_.clear();
  fields_.assign(parser_.members().begin(), parser_.members().end());
  for (auto& field : fields_) respell_field(field, row);
  return renderer_.with_fields(row, fields_);
}

void ColumnSpellings::respell_field(runtime::JsonMember& field, const Row& row) {
  const auto* column = by_name_.find(field.name);
  if (!column || column->type() == Type::other || is_missing(field, row)) return;
  if (auto respelled = column->respelled(field.text)) field.text = texts_.emplace_back(std::move(*respelled));
  else field.kind = runtime::JsonMember::Kind::null;
  // As a cell, 1.234 would be ambiguous in a file with semicolons.
  if (field.kind == runtime::JsonMember::Kind::string && column->fits_number && column->numbers.has_decimal_commas())
    field.kind = runtime::JsonMember::Kind::scalar;
}

std::vector<core::Diagnostic> ColumnSpellings::notes() const {
  ColumnNotes found;
  for (const auto* column : columns_) {
    const auto about = [column](const std::string& text) {
      return runtime::cell_problem(column->name, column->example, text);
    };
    const auto add_respelled = [&](std::string_view cause, std::string_view example) {
      const auto reading = "is read as " + column->respelled(example).value_or("NULL");
      found.add(cause, column->name,
                {"values-respelled"_code, runtime::cell_problem(column->name, example, reading),
                 "to keep the text, add --cast COLUMN=text, or ?detect=no for all columns"});
    };
    const bool is_text_anyway = column->fits_number && !column->numbers.is_clear();
    if (column->stays_text && !column->is_settled && !column->example.empty() && !is_text_anyway) {
      found.add({}, column->name,
                {"column-is-text"_code, about("stays text, like the values of the rows that are kept"),
                 "to give the column a type, drop the table and load all its rows again"});
    } else if (column->is_ambiguous()) {
      found.add({}, column->name,
                {"dates-ambiguous"_code, about("stays text, because no value shows the order of day and month"),
                 "add ?dates=dmy or ?dates=mdy to the source"});
    } else if (column->type() != Type::other && column->fits_number) {
      for (const auto& example : column->numbers.examples()) add_respelled(example.cause, example.text);
    } else if (column->type() != Type::other) {
      // Each order of day and month is a guess of its own.
      add_respelled(std::to_string(static_cast<int>(column->form())), column->example);
    }
  }
  return found.merged();
}

ColumnSpellings::Forms ColumnSpellings::forms() const {
  Forms found;
  for (const auto* column : columns_) {
    const bool may_be_boolean = !scope_.has_booleans && column->example.empty() && !column->fits_number;
    if (column->form() != Form::unknown && !may_be_boolean) found[column->name] = column->form();
  }
  return found;
}

bool ColumnSpellings::must_keep(Form form) const {
  switch (form) {
    case Form::unknown:
    case Form::exact:
    case Form::widened:
    case Form::text: return false;
    case Form::boolean: return scope_.keeps_rows && scope_.has_booleans;
    case Form::comma:
    case Form::grouped:
    case Form::number: return scope_.keeps_rows && scope_.has_booleans && scope_.has_dates;  // a step may change it
    default: return scope_.has_dates && (scope_.keeps_rows || scope_.keeps_dates);
  }
}

core::Result<void> ColumnSpellings::check_earlier_forms() const {
  for (const auto* column : columns_) {
    if (const auto value = column->numbers.doubtful_point(); column->fits_number && !value.empty())
      return core::invalid_argument(runtime::cell_problem(
          column->name, value,
          "is ambiguous, because earlier runs have read decimal commas (add ?decimal=. or ?decimal=, once)"));
    if (!column->is_text() || !must_keep(column->earlier)) continue;
    if (column->is_ambiguous())
      return core::invalid_argument(runtime::cell_problem(
          column->name, column->example, "does not show the order of day and month (add ?dates=dmy or ?dates=mdy)"));
    return core::invalid_argument(runtime::cell_problem(
        column->name, column->misfit.empty() ? column->example : column->misfit,
        "does not fit the type of the rows that were synced before (correct it, name a placeholder with ?null=, "
        "or accept text with --cast " +
            column->name + "=text)"));
  }
  return core::ok();
}

}  // namespace flexi::rows
