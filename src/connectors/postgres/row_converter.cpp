// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/row_converter.hpp"

#include <algorithm>

#include "connectors/postgres/rows/created_column.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using Kind = runtime::JsonMember::Kind;

namespace {

constexpr std::size_t kIdLength = 32;

bool holds_ids(const Column& column) {
  const auto& type = column.base_type;
  const bool holds_text =
      (column.is_string() && type != "name" && type != "\"char\"") || type == "uuid" || type == "bytea";
  return holds_text && (column.max_length == 0 || column.max_length >= kIdLength);
}

bool holds_json(const Column& column) { return column.category == 'U' && column.base_type.starts_with("json"); }

bool holds_several_dates(const Column& column) {
  const auto& type = column.base_type;
  return (column.category == 'A' || column.category == 'R') &&
         (type.starts_with("date") || type.starts_with("timestamp") ||
          (type.starts_with("ts") && type.find("range") != type.npos));
}

/// Whether an element starts like "03/04/2026".
bool has_day_or_month_first(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789", kDateSeparators = "./-";
  for (auto at = text.find_first_of("{[(,"); at != text.npos; at = text.find_first_of("{[(,", at)) {
    at = std::min(text.find_first_not_of("{[(,\" \\", at), text.size());
    const auto end = text.find_first_not_of(kDigits, at);
    if (end != text.npos && end > at && end - at <= 2 && kDateSeparators.find(text[end]) != text.npos) return true;
  }
  return false;
}

tables::Type value_type_of(const Column& column) {
  using tables::Type;
  const auto& name = column.base_type;
  if (holds_json(column)) return Type::json;
  // A column that was created for NULLs is text only until a value decides.
  if (const auto created = CreatedType::of(column); created && created->has_only_nulls()) return Type::other;
  if (column.is_string()) return Type::text;
  if (column.category == 'N' && !name.starts_with("reg") && !column.is_money()) return Type::decimal;
  if (column.category == 'D' && (name == "date" || name.starts_with("timestamp"))) return Type::timestamp;
  return Type::other;
}

tables::NullIf null_rule_of(const Column& column) {
  using tables::NullIf;
  // The result must not depend on whether a created column has been widened to text yet. A label or "char" may be
  // blank.
  if (is_created(column) && (column.is_string() || column.category == 'E' || column.category == 'Z'))
    return NullIf::empty_cell;
  if (column.is_string()) return NullIf::never;
  return column.category == 'U' ? NullIf::blank_cell : NullIf::blank_string;
}

}  // namespace

void WriteOptions::describe(runtime::OptionVisitor& v) {
  v.field(
      "id", id,
      "The unique text column for message ids. Without such a column, or with none, a cursor row prevents duplicates",
      {.never_empty = true});
  v.field("payload", payload,
          "The column for the message. Without such a column, or with none, its fields go into the columns of the same "
          "names");
  v.field("upsert", upsert, "The columns of a unique key, separated by commas; a row that has the key is updated");
  v.field("envelope", envelope,
          "With no, the payload column gets the message's own value, without its key and headers");
  v.field("apply", apply, "rows, or changes: messages are change events, which become upserts and deletes",
          {.one_of = "rows, changes"});
  v.field(
      "document", document,
      "With apply=changes, the JSON column that receives the whole row or document; other fields then need no column");
  v.field("triggers", triggers,
          "With apply=changes, which of the mirror's triggers, rules and foreign keys take effect; auto is none for a "
          "new mirror",
          {.one_of = "auto, none, replica, all"});
  v.field("round", round,
          "A column may round a value that has more digits; otherwise rows cause a warning, and changes wait until it "
          "is widened");
  v.field("create", create, "Create missing tables, add new columns and widen types");
  events.describe(v);
  clear.describe(v);
  cells.describe(v);
  empty.describe(v);
  tls.describe(v);
}

Result<Target> Target::of(const Table& table, const TableAddress& address, const WriteOptions& options) {
  const auto refuse = [&](const std::string& why) { return core::invalid_argument(address.name + ": " + why); };
  // A column that was created for a field has no role, even if its name is `payload` or `message_id`.
  const auto find_role = [&table](const std::string& name) {
    return table.find(name) && !is_created(*table.find(name)) ? table.find(name) : nullptr;
  };
  Target target{.id = options.id == WriteOptions::kNoId        ? nullptr
                      : options.id == WriteOptions::kDefaultId ? find_role(options.id)
                                                               : table.find(options.id)};
  for (const auto& name : runtime::parse_list(options.upsert))
    if (!target.key.emplace_back(column_of_field(table, name, false)))
      return core::invalid_argument(address.name + ": the option upsert names the column \"" + name +
                                    "\", which the table does not have");
  if (!target.key.empty()) {
    if (target.id && (!holds_ids(*target.id) || std::ranges::count(target.key, target.id) > 0)) target.id = nullptr;
    return target;
  }
  const auto name = pg::quoted_name(options.id), alter = ". To fix it: ALTER TABLE " + address.table;
  if (!target.id && options.id != WriteOptions::kDefaultId && options.id != WriteOptions::kNoId)
    return refuse("the table has no column for the messages' ids" + alter + " ADD COLUMN " + name + " text UNIQUE");
  if (target.id && !holds_ids(*target.id))
    return refuse("the column " + name + " is " + target.id->declared_type +
                  ", which cannot hold ids of 32 or more characters" + alter + " ALTER COLUMN " + name +
                  " TYPE text; if the column is not meant for them, add ?id=none");
  target.searches_ids = target.id && table.has_children;
  target.payload = find_role(options.payload);
  if (target.payload && target.payload->is_generated)
    return refuse("the column " + pg::quoted_name(options.payload) +
                  " is GENERATED ALWAYS: name another with ?payload=");
  return target;
}

Result<void> RowConverter::convert(const core::Outgoing& outgoing) {
  row_.columns.clear();
  row_.cells.clear();
  row_.has_own_id = false;
  FLEXI_TRY(values_.begin_row(outgoing));
  if (target_.payload && !is_row_of_table(outgoing)) {
    row_.columns.push_back(target_.payload);
    row_.cells.push_back(payload_cell(outgoing.record));
  } else {
    FLEXI_TRY(add_fields(outgoing));
  }
  if (target_.id && !row_.has_own_id) {
    row_.columns.push_back(target_.id);
    row_.cells.emplace_back(outgoing.id);
  }
  for (const auto* column : target_.key) {
    const auto index = static_cast<std::size_t>(std::ranges::find(row_.columns, column) - row_.columns.begin());
    if (index == row_.columns.size() || !row_.cells[index])
      return core::invalid_argument("column \"" + column->name + "\": the upsert key has no value");
  }
  return core::ok();
}

/// A CSV row that has a cell for the payload column, and none without a column, as in an export of the same table.
bool RowConverter::is_row_of_table(const core::Outgoing& outgoing) {
  if (!outgoing.is_csv_row || target_.payload->base_type == "bytea" || !parser_.parse(outgoing.record.value_bytes()))
    return false;
  const auto column_of = [this](const runtime::JsonMember& field) { return table_.find_similar(field.name); };
  return std::ranges::count(parser_.members(), target_.payload, column_of) == 1 &&
         std::ranges::count(parser_.members(), nullptr, column_of) == 0;
}

std::string_view RowConverter::keep_as_json(std::string_view text) {
  return values_.keep(runtime::JsonWriter().value(text).take());
}

RowConverter::Cell RowConverter::payload_cell(const core::Record& record) {
  if (target_.payload->base_type == "bytea" || (!options_.envelope && !record.value)) return record.value;
  const auto value = record.value_bytes();
  if (options_.envelope || !runtime::is_utf8(value)) return values_.keep(drivers::wire::payload_of(record).text);
  return !holds_json(*target_.payload) || runtime::is_json(value) ? value : keep_as_json(value);
}

Result<void> RowConverter::add_fields(const core::Outgoing& outgoing) {
  if (!parser_.parse(outgoing.record.value_bytes()) || parser_.members().empty())
    return core::not_found(
        "the table has no column \"" + options_.payload +
        "\", so a message must be a JSON object with the fields of a row (for CSV, add ?format=csv to the source)");
  const auto& fields = parser_.members();
  if (!std::ranges::equal(fields, field_names_, {}, &runtime::JsonMember::name)) {
    FLEXI_TRY(match_columns(fields));
  }
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto* column = field_columns_[i];
    if (!column) continue;
    const auto cell = cell_of(fields[i], *column, field_rules_[i]);
    if (!cell) return core::invalid_argument(runtime::cell_problem(column->name, fields[i].text, cell.error().message));
    if (column->is_generated && !(column->is_identity && std::ranges::count(target_.key, column) > 0)) {
      if (outgoing.is_csv_row && !cell.value()) continue;
      return core::invalid_argument(runtime::cell_problem(
          column->name, fields[i].text,
          column->is_identity
              ? "is for a GENERATED ALWAYS column (to keep such values, add ?upsert=" + column->name + ")"
              : "is for a GENERATED ALWAYS column: remove the field, for example by a shape"));
    }
    if (column == target_.id && cell.value().value_or("").empty()) continue;
    row_.has_own_id |= column == target_.id;
    row_.columns.push_back(column);
    row_.cells.push_back(cell.value());
  }
  if (row_.columns.empty() && !target_.id) return core::invalid_argument("the row has no values");
  return core::ok();
}

Result<void> RowConverter::match_columns(const std::vector<runtime::JsonMember>& fields) {
  std::vector<const Column*> columns;
  std::vector<tables::ColumnRules> rules;
  for (const auto& field : fields) {
    const auto* column = column_of_field(table_, field.name, options_.create);
    if (!column) return core::not_found("the table has no column \"" + std::string(field.name) + "\"");
    if (const auto earlier = std::ranges::find(columns, column); earlier != columns.end()) {
      if (const auto other = fields[static_cast<std::size_t>(earlier - columns.begin())].name; other != field.name)
        return core::not_found("the fields \"" + std::string(other) + "\" and \"" + std::string(field.name) +
                               "\" both match the column \"" + column->name + "\"");
      *earlier = nullptr;
    }
    columns.push_back(column);
    rules.push_back({.type = value_type_of(*column),
                     .typing = tables::Typing::server,
                     .null_if = null_rule_of(*column)});
  }
  field_columns_ = std::move(columns);
  field_rules_ = std::move(rules);
  field_names_.clear();
  for (const auto& field : fields) field_names_.emplace_back(field.name);
  return core::ok();
}

Result<RowConverter::Cell> RowConverter::cell_of(const runtime::JsonMember& field, const Column& column,
                                                 const tables::ColumnRules& rules) {
  FLEXI_TRY(const auto value, values_.convert(field, rules));
  if (value.kind == tables::Value::Kind::null) return Cell();
  if (holds_several_dates(column) && has_day_or_month_first(value.text))
    return core::invalid_argument("has an ambiguous date: in an array or a range, write dates like 2026-04-03");
  if (field.kind != Kind::string) return Cell(value.text);
  if (column.is_structured())
    return Cell(value.text == "{}" ? keep_as_json(value.text) : values_.as_json(value.text).text);
  if (column.is_money()) return amount_of(value.text);
  return Cell(value.text);
}

Result<RowConverter::Cell> RowConverter::amount_of(std::string_view text) {
  auto number = runtime::read_number(text, values_.cells());
  if (number) return Cell(values_.keep(std::move(number).value()));
  const bool has_currency = text.find_first_not_of("0123456789.,+- ") != text.npos;
  if (!has_currency) return number.error();
  const auto begin = text.find_first_of("0123456789.,");
  if (begin == text.npos || text.find_first_not_of("0123456789.,+- $()") != text.npos) return Cell(text);
  // The server ignores each comma in an amount of dollars, so that $1,50 would be 150.
  const auto digits = text.substr(begin, text.find_last_of("0123456789.,") + 1 - begin);
  const auto amount = runtime::read_number(digits, values_.cells());
  if (amount) return Cell(values_.keep(std::string(text).replace(begin, digits.size(), amount.value())));
  if (!runtime::read_number(digits, {.decimal = "."})) return amount.error();
  return Cell(text);
}

}  // namespace flexi::connectors::postgres
