// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/relation.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>

#include "connectors/adbc/arrow_json.hpp"
#include "formats/record_parser.hpp"
#include "rows/parsed_schemas.hpp"
#include "tables/partition.hpp"
#include "tables/sync_state.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

core::Error unreadable_column(const ArrowField& field, const std::string& problem) {
  return core::invalid_argument("the column \"" + field.type.name + "\" " + problem + ": convert it in a --query");
}

/// The rows of one result.
class RowPrinter {
 public:
  std::vector<ArrowField> fields;

  RowPrinter(rows::Schema schema, const Relation::Selection& selection)
      : schema_(std::move(schema)), omits_nulls_(selection.omits_nulls),
        writer_(rows::RowWriter::of(schema_.columns, &rows::Column::name, selection.encoding)) {
    for (const auto& column : schema_.columns) is_json_.push_back(column.type == rows::Type::json ? 1 : 0);
    // A destination infers these from their values.
    std::erase_if(schema_.columns, [](auto& column) { return column.type == rows::Type::other; });
    schema_text_ = schema_.str();
  }

  Result<bool> print(const ArrowArray& batch, const Relation::VisitRow& visit) {
    for (auto row = batch.offset; row < batch.offset + batch.length; ++row) {
      json_nulls_.clear();
      writer_.begin_row();
      for (std::size_t i = 0; i < fields.size(); ++i) {
        add_member(i, *batch.children[i], row);
        if (json_.problem) return unreadable_column(fields[i], json_.problem);
      }
      if (writer_.size() > formats::kMaxRecordBytes)
        return core::invalid_argument("a row has more than 64 MiB, which is the limit");
      if (json_nulls_ != schema_.objects) {
        schema_.objects = json_nulls_;
        schema_text_ = schema_.str();
      }
      if (!visit({.value = writer_.end_row(), .schema = schema_text_, .names = writer_.names()})) return false;
    }
    return true;
  }

 private:
  void add_member(std::size_t column, const ArrowArray& values, std::int64_t row) {
    const auto& field = fields[column];
    if (omits_nulls_ && ArrowJson::is_null(field, values, row)) return writer_.skip();
    json_.add(field, values, row);
    if (is_json_[column] && writer_.buffer().view().ends_with("null") && !ArrowJson::is_null(field, values, row))
      json_nulls_.push_back({.kind = std::string(rows::kJsonNullKind), .name = field.type.name});
  }

  rows::Schema schema_;
  const bool omits_nulls_;
  std::string schema_text_;
  std::vector<std::uint8_t> is_json_;
  std::vector<rows::NativeObject> json_nulls_;
  rows::RowWriter writer_;
  ArrowJson json_{writer_};
};

}  // namespace

Result<Relation> Relation::of_table(Session& session, const CatalogTable& table) {
  Relation relation(session, table.name.sql(session.vendor()));
  FLEXI_TRY(relation.describe(table));
  return relation;
}

Result<Relation> Relation::of_query(Session& session, const std::string& query) {
  const auto text = query.substr(0, query.find_last_not_of("; \t\r\n") + 1);
  Relation relation(session, "(" + text + "\n)");
  relation.query_ = text;
  FLEXI_TRY(relation.describe({}));
  return relation;
}

Result<std::vector<ArrowField>> Relation::selected_fields() const {
  std::vector<ArrowField> fields;
  const auto keep = [&fields](const ArrowField& result, const ArrowArray& batch) -> Result<bool> {
    fields = result.children;
    return batch.length == 0;
  };
  auto read = session_->read(statement({.condition = tables::kNoRowsCondition}), keep);
  if (!read && !query_.empty() && !session_->vendor().nests_any_query) read = session_->read(query_, keep);
  if (!read) return read.error();
  return fields;
}

Result<void> Relation::describe(const CatalogTable& table) {
  const auto& vendor = session_->vendor();
  auto native_types = table.native_types;
  FLEXI_TRY(auto fields, selected_fields());
  if (!vendor.describe.empty()) {
    FLEXI_TRY(const auto described, session_->select(fill(vendor.describe, {{"query", "SELECT * FROM " + from_}})));
    for (const auto& column : described) native_types[column.at(0)] = column.at(1);
  }
  for (auto& field : fields)
    if (field.native_type.empty()) field.native_type = native_types[field.type.name];
  choose_readings(fields);
  if (columns_ != "*") {
    FLEXI_TRY(fields, selected_fields());
  }
  schema_ = {.engine = std::string(vendor.engine), .table = table.name.table, .key = table.key};
  for (auto& field : fields) {
    if (!field.is_readable()) return unreadable_column(field, "has a type that cannot be read");
    if (schema_.find(field.type.name))
      return core::invalid_argument("two columns are named \"" + field.type.name + "\": rename one with AS");
    const auto kind = kinds_.at(schema_.columns.size());
    field.type.kind = kind.value_or(field.type.kind);
    auto& column = schema_.columns.emplace_back(field.type.to_column());
    if (vendor.as_tagged.empty()) continue;
    column.native_type = native_types[column.name];
    if (!kind) column.type = rows::Type::other;
  }
  return core::ok();
}

void Relation::choose_readings(const std::vector<ArrowField>& fields) {
  const auto& vendor = session_->vendor();
  tables::Names selected;
  bool converts = false;
  for (const auto& field : fields) {
    const auto found = std::ranges::find_if(vendor.readings, [&field](const Reading& each) {
      return ::fnmatch(each.native_type, field.native_type.c_str(), FNM_CASEFOLD | FNM_EXTMATCH) == 0;
    });
    const auto reading = found == vendor.readings.end() ? Reading() : *found;
    const auto expression = reading.expression.empty() ? vendor.as_tagged : reading.expression;
    const auto name = vendor.quote(field.type.name);
    selected.push_back(fill(expression.empty() ? "{value}" : expression, {{"value", "q." + name}}) + " AS " + name);
    kinds_.push_back(reading.kind);
    converts |= !expression.empty();
  }
  if (converts) columns_ = tables::comma_separated(selected);
}

/// The condition has one column in double quotes, which some vendors would take for a string, and perhaps a time.
std::string Relation::in_own_dialect(std::string condition) const {
  constexpr std::string_view kUtcEnd = "+00')";
  const auto& vendor = session_->vendor();
  const auto first_quote = std::min(condition.find('"'), condition.size());
  for (const auto& column : schema_.columns) {
    const auto standard = '"' + boost::replace_all_copy(column.name, "\"", "\"\"") + '"';
    if (condition.compare(first_quote, standard.size(), standard) != 0 ||
        condition[first_quote + standard.size()] == '"')
      continue;
    if (const auto end = condition.find(kUtcEnd, first_quote + standard.size());
        end != condition.npos && column.type == rows::Type::timestamptz) {
      const auto begin = condition.rfind('\'', end);
      const auto time = fill(vendor.utc_time, {{"value", condition.substr(begin + 1, end - begin - 1)}});
      condition.replace(begin, end + kUtcEnd.size() - begin, time + ")");
    }
    return boost::replace_all_copy(condition, standard, "q." + vendor.quote(column.name));
  }
  return condition;
}

std::string Relation::statement(const Selection& selection) const {
  const auto& vendor = session_->vendor();
  if (!query_.empty() && !vendor.nests_any_query && selection.condition == core::kAllRows) return query_;
  const auto rest = columns_ + " FROM " + from_ + " WHERE " + in_own_dialect(selection.condition);
  if (selection.limit == 0) return "SELECT " + rest;
  return fill(vendor.first_rows, {{"rest", rest}, {"count", std::to_string(selection.limit)}});
}

Result<void> Relation::read(const Selection& selection, const VisitRow& visit) const {
  const auto has_same_name = [](auto& field, auto& column) { return field.type.name == column.name; };
  RowPrinter printer(schema_, selection);
  return session_->read(statement(selection), [&](const ArrowField& result, const ArrowArray& batch) -> Result<bool> {
    if (batch.length > 0) return printer.print(batch, visit);
    if (!std::ranges::equal(result.children, schema_.columns, has_same_name))
      return core::unavailable("its columns have changed meanwhile");
    printer.fields = result.children;
    for (std::size_t i = 0; i < kinds_.size(); ++i) {
      auto& field = printer.fields[i];
      field.type.kind = kinds_[i].value_or(field.type.kind);
      field.is_tagged = !session_->vendor().as_tagged.empty();
    }
    return true;
  });
}

}  // namespace flexi::connectors::adbc
