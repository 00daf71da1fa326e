// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>

#include "connectors/sqlite/converter.hpp"
#include "connectors/sqlite/destination.hpp"
#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/table_writer.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/cell_format.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

class RowApplier final : public Applier {
 public:
  RowApplier(Session& session, const WriteOptions& options)
      : session_(session), options_(options), converter_(options.round) {}

  /// Without records, it only checks the table.
  Result<void> begin(const core::Delivery& delivery) override {
    if (delivery.records.empty()) return options_.create ? core::ok() : describe();
    FLEXI_TRY(const bool has_changed,
              options_.create ? fit_table_to_rows(session_, options_, delivery.records) : false);
    if (has_changed || !writer_) {
      FLEXI_TRY(describe());
      FLEXI_TRY(register_with_mirror(delivery.label));
    }
    if (delivery.writer.empty() && key_.empty() && !id_)
      return core::unavailable("without a journal, the table needs ?upsert= or a column \"message_id\" TEXT UNIQUE");
    return core::ok();
  }

  Result<Outcome> apply(const core::Outgoing& outgoing) override {
    if (auto converted = convert(outgoing); !converted) return core::invalid_argument(converted.error().message);
    if (id_) {
      FLEXI_TRY(writer_->has(*id_) ? core::ok() : writer_->set(*id_, text_value(outgoing.id)));
      FLEXI_TRY(const bool is_known, writer_->contains({id_}));
      if (is_known) return Outcome::duplicate;
    }
    FLEXI_TRY(key_.empty() ? writer_->insert() : writer_->upsert(key_));
    // SQLite does not count the rows that a view's trigger writes.
    return session_.changed_rows() == 0 && writer_->table().sql.starts_with("CREATE TABLE")
               ? Outcome::dropped
               : Outcome::written;
  }

 private:
  Result<const Column*> column_of_option(const std::string& option, const std::string& name) const {
    if (const auto* column = writer_->table().find_similar(name)) return column;
    return core::invalid_argument("the option " + option + " names the column " + quoted_name(name) +
                                  ", which the table does not have");
  }

  Result<void> describe() {
    FLEXI_TRY(auto described, Table::describe(session_, options_.table));
    const auto& table = writer_.emplace(session_, std::move(described), TableWriter::Purpose::rows).table();
    key_.clear();
    id_ = payload_ = nullptr;
    if (!table.exists() && options_.create) return core::ok();  // no record was a row
    if (!table.exists()) {
      FLEXI_TRY(const auto names, list_tables(session_));
      return core::not_found("there is no such table: to create it, add ?create=yes" +
                             drivers::suggestion(options_.table, {names.begin(), names.end()}));
    }
    for (const auto& name : runtime::parse_list(options_.upsert)) {
      FLEXI_TRY(key_.emplace_back(), column_of_option("upsert", name));
    }
    if (!key_.empty()) return writer_->check_unique(key_);
    if (!options_.payload.empty()) {
      FLEXI_TRY(payload_, column_of_option("payload", options_.payload));
    }
    if (options_.id == "none") return core::ok();
    const auto id = find_id_column();
    if (id) id_ = id.value();
    else if (options_.id != WriteOptions::kDefaultId) return id.error();
    return core::ok();
  }

  Result<const Column*> find_id_column() {
    FLEXI_TRY(const auto* column, column_of_option("id", options_.id));
    if (column->affinity != Affinity::text)
      return core::invalid_argument("the column " + quoted_name(column->name) + " must be TEXT to hold ids");
    FLEXI_TRY(writer_->check_unique({column}));
    return column;
  }

  /// Keeps a mirror that owns the table from clearing these rows.
  Result<void> register_with_mirror(std::string_view label) {
    FLEXI_TRY(auto entry, CatalogEntry::load(session_, writer_->table()));
    if (entry.ownership.owner.empty() || !entry.ownership.other_writer.empty()) return core::ok();
    entry.ownership.other_writer = label;
    return entry.save(session_, options_.table);
  }

  Result<Value> payload_value(const core::Record& record) {
    if (payload_->hint == tables::Type::bytes) return record.value ? blob_value(*record.value) : Value();
    const auto json = converter_.keep(drivers::wire::payload_of(record).text);
    if (payload_->affinity == Affinity::text) return text_value(json);
    return converter_.convert({.name = {}, .kind = runtime::JsonMember::Kind::string, .text = json}, *payload_);
  }

  /// Why create=yes has made no table for the parsed row.
  core::Error missing_key() const {
    for (const auto& name : runtime::parse_list(options_.upsert))
      if (std::ranges::none_of(parser_.members(), [&name](auto& field) { return is_same_name(field.name, name); }))
        return core::invalid_argument(drivers::missing_upsert_field(name, parser_.members()));
    return core::invalid_argument("the row has no value for the key " + options_.upsert);
  }

  Result<void> convert(const core::Outgoing& outgoing) {
    writer_->begin_row();
    if (payload_) {
      converter_.begin_row({});
      FLEXI_TRY(const auto value, payload_value(outgoing.record));
      return writer_->set(*payload_, value);
    }
    if (!parser_.parse(outgoing.record.value_bytes()) || parser_.members().empty())
      return core::invalid_argument(
          "a message must be a JSON object with the fields of a row (to store it whole, add ?payload=COLUMN)");
    if (!writer_->table().exists()) return missing_key();
    FLEXI_TRY(const auto* schema, schemas_.get(outgoing.schema));
    cells_ = runtime::with_cell_format(options_.cells, outgoing.cell_format);
    converter_.begin_row({.schema = schema, .cells = &cells_, .is_csv_row = outgoing.is_csv_row});
    for (const auto& field : parser_.members()) {
      const auto* column = writer_->table().find_similar(field.name);
      if (!column)
        return core::invalid_argument("the table has no column " + quoted_name(field.name) +
                                      " (?create=yes adds new columns)");
      if (column->is_generated)
        return core::invalid_argument(runtime::cell_problem(column->name, field.text,
                                                            "is for a generated column: remove the field in a step"));
      FLEXI_TRY(const auto value, converter_.convert(field, *column));
      FLEXI_TRY(column == id_ && value.bytes.empty() ? core::ok() : writer_->set(*column, value));
    }
    return core::ok();
  }

  Session& session_;
  const WriteOptions& options_;
  Converter converter_;
  tables::ParsedSchemas schemas_;
  runtime::JsonMembers parser_;
  runtime::CellOptions cells_;
  std::optional<TableWriter> writer_;
  TableWriter::Columns key_;
  const Column *id_ = nullptr, *payload_ = nullptr;
};

}  // namespace

std::unique_ptr<Applier> make_row_applier(Session& session, const WriteOptions& options) {
  return std::make_unique<RowApplier>(session, options);
}

}  // namespace flexi::connectors::sqlite
