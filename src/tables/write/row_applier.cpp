// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include "drivers/endpoint/suggestion.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/write/applier.hpp"
#include "tables/write/fit_to_rows.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class RowApplier final : public Applier {
 public:
  RowApplier(TableStore& store, const WriteOptions& options, const core::Delivery& delivery,
             const core::Diagnostics& diagnostics)
      : store_(store), options_(options), delivery_(delivery), diagnostics_(diagnostics),
        converter_(options.cells, options.empty) {}

  Result<void> probe() override { return open(); }

  Result<std::size_t> prepare(std::span<const core::Outgoing> records) override {
    auto count = records.size();
    if (options_.create) {
      FLEXI_TRY(count, fit_table_to_rows(store_, options_, new_id_column(), records, diagnostics_));
    }
    FLEXI_TRY(open());
    if (delivery_.writer.empty() && row_.key.empty())
      return core::unavailable(
          "without a journal, the table needs ?upsert= or a column message_id varchar(255) UNIQUE");
    // Keeps a mirror that owns the table from clearing these rows.
    FLEXI_TRY(store_.note_other_writer(options_.table, delivery_.label));
    return count;
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool /*is_first*/) override {
    FLEXI_TRY(converter_.begin_row(outgoing));
    row_.cells.clear();
    row_.source = converter_.source();
    if (payload_) {
      row_.add(*payload_, payload_value(outgoing.record));
    } else {
      FLEXI_TRY(add_fields(outgoing.record));
    }
    if (id_ && !row_.has(id_)) row_.add(*id_, {Value::Kind::identifier, outgoing.id});
    FLEXI_TRY(table_->write(row_, operation()));
    return Outcome::written;
  }

  Result<void> flush() override { return table_->flush(); }

  bool rejects(const core::Error& error) const override {
    return error.kind == core::ErrorKind::invalid_argument || error.kind == core::ErrorKind::conflict;
  }

 private:
  Operation operation() const {
    if (id_) return Operation::insert_new;
    return row_.key.empty() ? Operation::insert : Operation::upsert;
  }

  /// Empty: a new table needs none.
  std::string new_id_column() const {
    if (!options_.upsert.empty() || options_.id == WriteOptions::kNoId) return {};
    return delivery_.writer.empty() || options_.id != WriteOptions::kDefaultId ? options_.id : "";
  }

  Result<void> open() {
    recent_fields_.clear();
    row_.key.clear();
    id_ = payload_ = nullptr;
    FLEXI_TRY(table_, store_.open(options_.table, nullptr));
    if (table_->definition().exists()) return find_roles();
    if (options_.create) return core::ok();
    FLEXI_TRY(const auto names, store_.table_names());
    return core::not_found("there is no such table, or the user has no privilege on it. To create it, add ?create=yes" +
                           drivers::suggestion(options_.table, {names.begin(), names.end()}));
  }

  Result<const TargetColumn*> column_of_option(const std::string& option, const std::string& name) const {
    if (const auto* column = table_->definition().find_similar(name)) return column;
    return core::not_found("the option " + option + " names the column " + store_.quote(name) +
                           ", which the table does not have");
  }

  Result<void> find_roles() {
    for (const auto& name : runtime::parse_list(options_.upsert)) {
      FLEXI_TRY(const auto* column, column_of_option("upsert", name));
      row_.key.push_back(column);
    }
    if (!row_.key.empty()) return table_->check_key(row_.key);
    if (!options_.payload.empty()) {
      FLEXI_TRY(payload_, column_of_option("payload", options_.payload));
    }
    if (options_.id == WriteOptions::kNoId) return core::ok();
    auto found = find_id_column();
    if (!found && found.error().kind == core::ErrorKind::not_found && options_.id == WriteOptions::kDefaultId)
      return core::ok();
    return found;
  }

  Result<void> find_id_column() {
    FLEXI_TRY(const auto* column, column_of_option("id", options_.id));
    if (!column->holds_ids) return core::not_found("the option id must name a text column of at least 32 characters");
    FLEXI_TRY(table_->check_key({column}));
    id_ = column;
    row_.key = {column};
    return core::ok();
  }

  Value payload_value(const core::Record& record) {
    if (payload_->rules.type != Type::bytes)
      return {Value::Kind::json, converter_.keep(drivers::wire::payload_of(record).text)};
    return record.value ? Value{Value::Kind::bytes, *record.value} : Value();
  }

  /// Most records have the fields of the one before.
  const TargetColumn* column_of(std::string_view field, std::size_t position) {
    auto& [name, column] = recent_fields_[position];
    if (column && name == field) return column;
    name = field;
    column = table_->definition().find_similar(field);
    return column;
  }

  Result<void> add_fields(const core::Record& record) {
    if (!parser_.parse(record.value_bytes()) || parser_.members().empty()) return not_a_row();
    const auto& fields = parser_.members();
    recent_fields_.resize(fields.size());
    for (std::size_t i = 0; i < fields.size(); ++i) {
      const auto& field = fields[i];
      const auto* column = column_of(field.name, i);
      if (!column)
        return core::invalid_argument("the table has no column " + store_.quote(field.name) +
                                      " (?create=yes adds new columns)");
      if (column->is_generated)
        return core::invalid_argument(runtime::cell_problem(column->name, field.text,
                                                            "is for a generated column: remove the field in a step"));
      FLEXI_TRY(row_.add(*column, field, converter_));
      if (column == id_ && row_.cells.back().value.text.empty()) row_.cells.pop_back();
    }
    return core::ok();
  }

  TableStore& store_;
  const WriteOptions& options_;
  const core::Delivery delivery_;
  const core::Diagnostics& diagnostics_;
  Converter converter_;
  std::unique_ptr<TargetTable> table_;
  const TargetColumn *id_ = nullptr, *payload_ = nullptr;
  std::vector<std::pair<std::string, const TargetColumn*>> recent_fields_;
  runtime::JsonMembers parser_;
  Row row_;
};

}  // namespace

std::unique_ptr<Applier> make_row_applier(TableStore& store, const WriteOptions& options,
                                          const core::Delivery& delivery, const core::Diagnostics& diagnostics) {
  return std::make_unique<RowApplier>(store, options, delivery, diagnostics);
}

}  // namespace flexi::tables
