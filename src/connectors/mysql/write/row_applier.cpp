// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "connectors/mysql/json_values.hpp"
#include "connectors/mysql/write/applier.hpp"
#include "connectors/mysql/write/registry.hpp"
#include "connectors/mysql/write/table_writer.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/cell_format.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

class RowApplier final : public Applier {
 public:
  RowApplier(WriteSession& session, const WriteOptions& options, const core::Delivery& delivery)
      : session_(session), options_(options), delivery_(delivery),
        converter_{.may_round = options.round,
                   .has_binary_json = !session.connection().is_mariadb(),
                   .cells = options.cells} {}

  Result<void> open() override {
    FLEXI_TRY(table_, session_.describe(options_.address.table));
    if (!table_.columns.empty()) return bind();
    if (options_.create) return core::ok();
    return core::not_found("there is no such table, or the user has no privilege on it. To create it, add ?create=yes" +
                           suggest_table(session_.connection(), options_.address.table));
  }

  Result<std::size_t> prepare(std::span<const core::Outgoing> records) override {
    const bool needs_id = options_.upsert.empty() && options_.id != "none" &&
                          (delivery_.writer.empty() || options_.id != WriteOptions::kDefaultId);
    FLEXI_TRY(const auto count,
              options_.create ? fit_table_to_rows(session_, options_, needs_id ? options_.id : "", table_, records)
                              : records.size());
    FLEXI_TRY(bind());
    if (delivery_.writer.empty() && options_.upsert.empty() && !id_)
      return core::unavailable(
          "without a journal, the table needs ?upsert= or a column message_id varbinary(255) UNIQUE");
    FLEXI_TRY(std::exchange(is_registered_, true) ? core::ok()
                                                  : register_other_writer(session_, table_.name, delivery_.label));
    return count;
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool /*is_first*/) override {
    row_.clear();
    FLEXI_TRY(payload_ ? convert_payload(outgoing.record) : convert_fields(outgoing));
    if (id_ && row_.value_of(id_).empty()) row_.add(*id_, literal(outgoing.id));
    FLEXI_TRY(writer_->write(row_));
    return Outcome::queued;
  }

  Result<void> flush() override { return writer_->flush(); }
  bool rejects(const core::Error& error) const override {
    return error.kind == core::ErrorKind::invalid_argument || error.kind == core::ErrorKind::conflict;
  }

 private:
  Result<const Column*> column_of_option(const std::string& option, const std::string& name) const {
    if (const auto* column = table_.find_similar(name)) return column;
    return core::not_found("the option " + option + " names the column " + quoted_name(name) +
                           ", which the table does not have");
  }

  Result<void> bind() {
    constexpr unsigned kIdLength = 32;
    writer_ = std::make_unique<TableWriter>(session_, table_);
    recent_fields_.clear();
    id_ = nullptr;
    TableWriter::Columns key;
    for (const auto& name : runtime::parse_list(options_.upsert)) {
      FLEXI_TRY(key.emplace_back(), column_of_option("upsert", name));
    }
    if (!key.empty()) return writer_->set_key(key, TableWriter::OnKey::update);
    if (!options_.payload.empty()) {
      FLEXI_TRY(payload_, column_of_option("payload", options_.payload));
    }
    const auto* id = table_.find(options_.id);
    const bool holds_ids = id && (id->family == Family::text || id->family == Family::bytes) &&
                           (id->length == 0 || id->length >= kIdLength);
    if (options_.id == "none" ||
        (options_.id == WriteOptions::kDefaultId && !(holds_ids && table_.is_unique({id->name}))))
      return core::ok();
    if (!holds_ids) return core::not_found("the option id must name a text column of at least 32 characters");
    id_ = id;
    return writer_->set_key({id_}, TableWriter::OnKey::skip);
  }

  Result<void> convert_payload(const core::Record& record) {
    if (payload_->family != Family::bytes)
      return converter_
          .add(row_,
               {.name = {}, .kind = runtime::JsonMember::Kind::object, .text = drivers::wire::payload_of(record).text},
               *payload_);
    row_.add(*payload_, record.value ? cell_literal(*payload_, *record.value) : "NULL");
    return core::ok();
  }

  Result<void> convert_fields(const core::Outgoing& outgoing) {
    if (!parser_.parse(outgoing.record.value_bytes()) || parser_.members().empty())
      return core::invalid_argument(
          "a message must be a JSON object with the fields of a row (to store it whole, add ?payload=COLUMN)");
    FLEXI_TRY(converter_.schema, schemas_.get(outgoing.schema));
    if (std::exchange(cell_format_, outgoing.cell_format) != outgoing.cell_format)
      converter_.cells = runtime::with_cell_format(options_.cells, cell_format_);
    converter_.is_csv_row = outgoing.is_csv_row;
    recent_fields_.resize(parser_.members().size());
    auto recent = recent_fields_.begin();
    for (const auto& field : parser_.members()) {
      auto& [name, column] = *recent++;
      if (!column || name != field.name) column = table_.find_similar(name = field.name);
      if (!column)
        return core::invalid_argument("the table has no column " + quoted_name(field.name) +
                                      " (?create=yes adds new columns)");
      if (column->is_generated)
        return core::invalid_argument(runtime::cell_problem(column->name, field.text,
                                                            "is for a generated column: remove the field in a step"));
      if (column == id_ && (field.kind == runtime::JsonMember::Kind::null || field.text.empty())) continue;
      FLEXI_TRY(converter_.add(row_, field, *column));
    }
    return core::ok();
  }

  WriteSession& session_;
  const WriteOptions& options_;
  const core::Delivery delivery_;
  Converter converter_;
  Table table_;
  std::unique_ptr<TableWriter> writer_;
  const Column *id_ = nullptr, *payload_ = nullptr;
  std::vector<std::pair<std::string, const Column*>> recent_fields_;  ///< of the previous record
  tables::ParsedSchemas schemas_;
  runtime::JsonMembers parser_;
  std::string_view cell_format_;
  LiteralRow row_;
  bool is_registered_ = false;
};

}  // namespace

std::unique_ptr<Applier> make_row_applier(WriteSession& session, const WriteOptions& options,
                                          const core::Delivery& delivery) {
  return std::make_unique<RowApplier>(session, options, delivery);
}

}  // namespace flexi::connectors::mysql
