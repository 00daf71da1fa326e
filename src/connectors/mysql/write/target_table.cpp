// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/target_table.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "connectors/mysql/write/alteration.hpp"
#include "connectors/mysql/write/column_types.hpp"
#include "connectors/mysql/write/table_writer.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/text/search_terms.hpp"
#include "tables/write/own_forms.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

tables::TargetColumn target_column_of(const Column& column, std::size_t index, std::size_t key_size) {
  constexpr unsigned kIdLength = 32;
  const bool is_string = column.family == Family::text || column.family == Family::bytes;
  tables::TargetColumn target{
      .name = column.name,
      .index = index,
      .rules = {.type = column.type(),
                .null_if = tables::usual_null_rule(column.type()),
                .takes_switches = column.length == 1,
                .takes_bits = column.family == Family::bit},
      .base_type = column.family == Family::bytes ? "blob" : column.data_type,
      .declared_type = column.declared,
      .is_generated = column.is_generated,
      .holds_ids = is_string && (column.length == 0 || column.length >= kIdLength),
      .nearest = nearest_type_of(column, key_size),
      .limited_type = limited_type_of(column, key_size)};
  if (const auto type = inferred_type_of(column)) {
    target.inferred = tables::InferredColumn{.type = *type, .scale = column.scale};
    if (column.family == Family::decimal) target.inferred->whole_digits = column.length - column.scale;
  }
  // These are stored as text, but an empty text is none of their values.
  const bool has_other_type = target.inferred && target.inferred->type.type != rows::Type::text;
  if (column.family == Family::text && (has_other_type || lacks_empty_label(column.declared)))
    target.rules = {.null_if = tables::NullIf::empty_cell};
  return target;
}

class MysqlTable final : public tables::TargetTable {
 public:
  MysqlTable(WriteSession& session, Table table, const rows::Schema* source, bool may_round,
             std::vector<std::size_t> null_columns = {})
      : table_(std::move(table)), null_columns_(std::move(null_columns)), definition_(definition_of(table_)),
        writer_(session, table_, source),
        options_{.may_round = may_round, .has_binary_json = !session.connection().is_mariadb()} {}

  const tables::TableDefinition& definition() const override { return definition_; }
  Result<void> check_key(const tables::Key& key) override { return set_key(key, OnKey::update); }
  Result<void> flush() override { return writer_.flush(); }

  Result<void> set_roles(const tables::Roles&) override {
    writer_.allow_bulk();
    return core::ok();
  }

  Result<void> write(const tables::Row& row, tables::Operation operation) override {
    using tables::Operation;
    const auto on_key = operation == Operation::insert_new ? OnKey::skip : OnKey::update;
    FLEXI_TRY(encode(row, on_key));
    if (operation == Operation::remove) return writer_.remove(literals_);
    if (operation == Operation::upsert_partial) return writer_.write_partial(literals_);
    if (operation == Operation::replace) add_defaults();
    if (!null_columns_.empty() && row.cells.size() < table_.columns.size()) add_nulls(row);
    return writer_.write(literals_);
  }

  Result<bool> remove_one(const tables::Row& row) override {
    FLEXI_TRY(encode(row, OnKey::fail));
    return writer_.remove_one(literals_);
  }

  Result<std::string> sample_query(const tables::Row& row) override {
    FLEXI_TRY(encode(row, OnKey::update));
    return writer_.sample_query(literals_);
  }

  std::optional<std::uint64_t> sample_definition(tables::SampleKind) const override {
    std::uint64_t digest = 0;
    for (const auto& column : table_.columns)
      digest = runtime::murmur64(column.name + " " + column.declared + " " + column.collation, digest);
    return digest;
  }

 private:
  using OnKey = TableWriter::OnKey;

  Result<void> set_key(const tables::Key& key, OnKey on_key) {
    key_.clear();
    for (const auto* column : key) key_.push_back(&table_.columns[column->index]);
    return writer_.set_key(key_, key.empty() ? OnKey::fail : on_key);
  }

  static bool is_invalid_enum(const tables::Row::Cell& cell, const Column& column, const rows::Schema* source) {
    if (!cell.value.text.empty() || cell.value.kind == tables::Value::Kind::null) return false;
    const auto* origin = source && source->engine == kEngine ? source->find(cell.field.name) : nullptr;
    return origin && lacks_empty_label(origin->native_type) && lacks_empty_label(column.declared);
  }

  static std::optional<std::string> compact_uuid(const tables::Row::Cell& cell, const rows::Schema* source) {
    constexpr std::size_t kUuidLength = 36;
    const auto* origin = source && cell.value.text.size() == kUuidLength ? source->find(cell.field.name) : nullptr;
    if (!origin || origin->type != rows::Type::uuid) return std::nullopt;
    return tables::own_uuid_form(cell.value.text, *cell.column);
  }

  Result<void> encode(const tables::Row& row, OnKey on_key) {
    literals_.clear();
    for (const auto& cell : row.cells) {
      const auto& column = table_.columns[cell.column->index];
      const auto uuid = compact_uuid(cell, row.source);
      const auto value = uuid ? tables::Value{cell.value.kind, *uuid} : cell.value;
      const auto appended = append_value(literals_.values, value, column, options_);
      if (!appended) return cell.refusal(appended.error());
      literals_.add(column);
      literals_.invalid_enums += is_invalid_enum(cell, column, row.source);
    }
    return set_key(row.key, on_key);
  }

  void add_defaults() {
    for (const auto& column : table_.columns)
      if (!column.is_generated && !column.is_auto_increment && literals_.value_of(&column).empty())
        literals_.add(column, "DEFAULT");
  }

  void add_nulls(const tables::Row& row) {
    is_given_.assign(table_.columns.size(), false);
    for (const auto& cell : row.cells) is_given_[cell.column->index] = true;
    for (const auto position : null_columns_)
      if (!is_given_[position]) literals_.add(table_.columns[position], "NULL");
  }

  const Table table_;
  const std::vector<std::size_t> null_columns_;  ///< get NULL if a row lacks them
  std::vector<bool> is_given_;                   ///< by column, in the current row
  const tables::TableDefinition definition_;
  TableWriter writer_;
  const LiteralOptions options_;
  TableWriter::Columns key_;
  LiteralRow literals_;
};

}  // namespace

tables::TableDefinition definition_of(const Table& table) {
  tables::TableDefinition definition{
      .name = table.name, .key = table.key, .fold = runtime::folded, .name_for = column_name_for};
  for (const auto& column : table.columns) {
    const auto key_size = key_size_for(column.name, table.key);
    definition.columns.push_back(target_column_of(column, definition.columns.size(), key_size));
  }
  for (std::size_t i = 0; i < table.is_null_if_absent.size(); ++i)
    definition.columns.at(i).is_null_if_absent = table.is_null_if_absent[i];
  return definition;
}

std::unique_ptr<tables::TargetTable> make_target_table(WriteSession& session, Table table, const rows::Schema* source,
                                                       bool may_round) {
  return std::make_unique<MysqlTable>(session, std::move(table), source, may_round);
}

std::unique_ptr<tables::TargetTable> make_staging_table(WriteSession& session, Table table, bool may_round) {
  auto null_columns = table.columns_without_default;
  return std::make_unique<MysqlTable>(session, std::move(table), nullptr, may_round, std::move(null_columns));
}

}  // namespace flexi::connectors::mysql
