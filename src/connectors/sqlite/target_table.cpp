// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/target_table.hpp"

#include <optional>
#include <utility>

#include "connectors/sqlite/cell_encoder.hpp"
#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/table_writer.hpp"
#include "core/error_codes.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/sync/merge_dialect.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

class SqliteTable final : public tables::TargetTable {
 public:
  SqliteTable(Session& session, Table table, const WriteOptions& options, tables::TableStore::Counts& counts,
              StagingTable* staging)
      : session_(session), options_(options), counts_(counts), staging_(staging), definition_(definition_of(table)) {
    if (staging) table.name = staging->name;
    use(std::move(table));
  }

  const tables::TableDefinition& definition() const override { return definition_; }
  Result<void> flush() override { return queue_.flush(); }

  Result<void> set_roles(const tables::Roles&) override {
    if (staging_) return core::ok();  // a staging table has rules of its own
    FLEXI_TRY(may_queue_, takes_any_row(session_, writer_->table()));
    return core::ok();
  }

  Result<void> check_key(const tables::Key& key) override {
    set_key(key);
    return writer_->check_unique(key_);
  }

  Result<void> write(const tables::Row& row, tables::Operation operation) override {
    using tables::Operation;
    FLEXI_TRY(is_outdated() ? core::ok() : bind(row));
    if (is_outdated()) return core::ok();
    switch (operation) {
      case Operation::remove: return writer_->remove(key_);
      case Operation::upsert:
      case Operation::upsert_partial: return counted(writer_->upsert(key_));
      case Operation::replace: {
        FLEXI_TRY(writer_->remove(key_));
        break;
      }
      case Operation::insert_new: {
        FLEXI_TRY(const bool is_known, writer_->contains(key_));
        if (!is_known) break;
        ++counts_.skipped;
        return core::ok();
      }
      case Operation::insert:
        if (may_queue_) return writer_->insert(queue_);
    }
    return counted(writer_->insert());
  }

  Result<bool> remove_one(const tables::Row& row) override {
    FLEXI_TRY(bind(row));
    return writer_->remove_one();
  }

  Result<std::string> sample_query(const tables::Row& row) override {
    FLEXI_TRY(bind(row));
    return writer_->sample_query(key_);
  }

  std::optional<std::uint64_t> sample_definition(tables::SampleKind) const override {
    std::uint64_t digest = 0;
    for (const auto& column : writer_->table().columns)
      digest = runtime::murmur64(column.name + " " + column.declared, digest);
    return digest;
  }

 private:
  bool is_outdated() const { return staging_ && staging_->is_outdated; }

  void use(Table table) {
    writer_.emplace(session_, std::move(table),
                    options_.is_mirror() ? TableWriter::Purpose::mirror : TableWriter::Purpose::rows);
  }

  const Column& own(const tables::TargetColumn* column) const { return writer_->table().columns[column->index]; }

  void set_key(const tables::Key& key) {
    key_.clear();
    for (const auto* column : key) key_.push_back(&own(column));
  }

  Result<void> counted(Result<void> written) {
    // SQLite does not count the rows that a view's trigger writes.
    if (written && session_.changed_rows() == 0 && writer_->table().sql.starts_with("CREATE TABLE")) ++counts_.dropped;
    return written;
  }

  Result<void> bind(const tables::Row& row) {
    writer_->begin_row();
    encoder_.begin_row();
    for (const auto& cell : row.cells) {
      const auto value = encoder_.encode(cell, row, own(cell.column));
      if (!value) {
        FLEXI_TRY(const bool is_widened, make_room(cell));
        if (is_widened) return is_outdated() ? core::ok() : bind(row);
        return cell.refusal(value.error());
      }
      writer_->set(own(cell.column), value.value());
    }
    set_key(row.key);
    return core::ok();
  }

  /// A source's type does not tell whether a number will be too long for a double.
  /// @return whether the column is now text
  Result<bool> make_room(const tables::Row::Cell& cell) {
    if (!options_.create || !own(cell.column).auto_scale()) return false;
    FLEXI_TRY(flush());
    auto wanted = writer_->table();
    wanted.name = definition_.name;
    wanted.columns[cell.column->index] = Column::decimal_text(cell.column->name);
    FLEXI_TRY(migrate_table(session_, wanted));
    FLEXI_TRY(auto migrated, Table::describe(session_, wanted.name));
    if (migrated.columns[cell.column->index].auto_scale()) return false;
    if (staging_) staging_->is_outdated = true;
    else use(std::move(migrated));
    return true;
  }

  Session& session_;
  const WriteOptions& options_;
  tables::TableStore::Counts& counts_;
  StagingTable* const staging_;
  const tables::TableDefinition definition_;
  std::optional<TableWriter> writer_;
  QueuedInserts queue_{session_};
  bool may_queue_ = false;  ///< such a table has no key, so all of its writes are inserts
  TableWriter::Columns key_;
  CellEncoder encoder_{options_};
};

}  // namespace

tables::TableDefinition definition_of(const Table& table) {
  tables::TableDefinition definition{.name = table.name, .key = table.key, .fold = runtime::in_lower_case};
  for (const auto& column : table.columns) {
    const auto type = column.auto_scale() ? "decimal" : runtime::in_lower_case(column.declared);
    definition.columns.push_back({.name = column.name,
                                  .index = definition.columns.size(),
                                  .rules = {.type = column.hint,
                                            .typing = tables::Typing::dynamic,
                                            .null_if = tables::usual_null_rule(column.hint)},
                                  .base_type = type,
                                  .declared_type = type,
                                  .is_generated = column.is_generated,
                                  .holds_ids = column.affinity == Affinity::text,
                                  .keeps_value_types = column.affinity == Affinity::none,
                                  .is_null_if_absent = !column.has_default && !column.is_generated});
  }
  return definition;
}

std::unique_ptr<tables::TargetTable> make_target_table(Session& session, Table table, const WriteOptions& options,
                                                       tables::TableStore::Counts& counts, StagingTable* staging) {
  return std::make_unique<SqliteTable>(session, std::move(table), options, counts, staging);
}

}  // namespace flexi::connectors::sqlite
