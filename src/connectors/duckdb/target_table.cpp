// SPDX-License-Identifier: Apache-2.0
// Collects the writes of one operation, and keeps only the last one of each key. The deletes are sent first.

#include "connectors/duckdb/target_table.hpp"

#include <algorithm>
#include <optional>
#include <unordered_map>
#include <utility>

#include "connectors/duckdb/copied_types.hpp"
#include "connectors/duckdb/staging.hpp"
#include "core/bytes.hpp"
#include "core/error_codes.hpp"
#include "runtime/text/lists.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/write/refused_row.hpp"

namespace flexi::connectors::duckdb {

using core::Result;
using tables::Operation;

namespace {

class DuckdbTable final : public tables::TargetTable {
 public:
  DuckdbTable(Session& session, const std::string& name, Table table, bool may_round, WriteOutcome& outcome)
      : session_(session), table_(std::move(table)), definition_(table_.definition(name)), name_(table_.name.sql()),
        outcome_(outcome) {
    encoders_.reserve(table_.columns.size());
    for (const auto& column : table_.columns) encoders_.emplace_back(column, may_round, parser_);
  }

  const tables::TableDefinition& definition() const override { return definition_; }

  Result<void> check_key(const tables::Key& key) override {
    if (std::ranges::is_permutation(key, table_.key, {}, &tables::TargetColumn::name) || key.empty()) return core::ok();
    const auto list = names_of(indexes_of(key));
    FLEXI_TRY(session_.finish_background());
    // Unlike a failed statement, a failed preparation leaves the transaction usable.
    const auto trial = "INSERT INTO " + name_ + " (" + list + ") SELECT " + list + " FROM " + name_ + " ON CONFLICT (" +
                       list + ") DO NOTHING";
    if (session_.can_prepare(trial)) return core::ok();
    return core::not_found("the table has no unique index on the key. To fix it: CREATE UNIQUE INDEX " +
                           quoted_name(table_.name.table + "_key") + " ON " + name_ + " (" + list + ")");
  }

  Result<void> write(const tables::Row& row, Operation operation) override {
    FLEXI_TRY(encode(row));
    if (will_be_repeated()) return core::ok();
    // While DuckDB compresses a row group, further rows are collected for one longer statement.
    if (has_only_inserts() && writes_.is_worth_sending() && (writes_.is_full() || !session_.is_busy())) {
      FLEXI_TRY(writes_.send_in_background(session_, insert_sql(), columns_with_defaults()));
    }
    if (deletes_.is_full() || writes_.is_full()) {
      FLEXI_TRY(flush());
    }
    if (operation == Operation::remove || operation == Operation::replace) queue_delete();
    if (operation == Operation::remove) return core::ok();
    if (operation == Operation::replace) return queue_write(Operation::insert);
    return queue_write(operation == Operation::upsert_partial ? Operation::upsert : operation);
  }

  Result<bool> remove_one(const tables::Row& row) override {
    FLEXI_TRY(flush());
    if (definition_.find("rowid"))
      return core::not_found("its column rowid hides the row id: give the source table a primary key");
    FLEXI_TRY(encode(row));
    if (will_be_repeated()) return true;
    FLEXI_TRY(const auto columns, load_alone());
    FLEXI_TRY(const auto count,
              session_.change("DELETE FROM " + name_ + " WHERE rowid = (SELECT t.rowid FROM " + name_ + " t, " +
                              staged_ + " WHERE " + has_same(columns, " IS NOT DISTINCT FROM ") + " LIMIT 1)"));
    return count > 0;
  }

  Result<void> flush() override {
    auto sent = will_be_repeated() ? core::ok() : send_all();
    if (!sent && sent.error().code.empty()) sent.error().code = tables::kUnknownRow;
    deletes_.clear();
    writes_.clear();
    write_of_key_.clear();
    return sent;
  }

  Result<std::string> sample_query(const tables::Row& row) override {
    FLEXI_TRY(outcome_.check());
    FLEXI_TRY(encode(row));
    FLEXI_TRY(auto columns, load_alone());
    const auto staged_value = [](std::size_t column) { return StagedRows::value_sql(column); };
    FLEXI_TRY(const auto values, session_.query("SELECT " + runtime::joined(key_, staged_value) + " FROM " + staged_));
    std::ranges::sort(columns);
    auto sql = "SELECT " + names_of(columns) + " FROM " + name_ + " WHERE true";
    for (std::size_t i = 0; i < key_.size(); ++i) sql += " AND " + name_of(key_[i]) + " = " + literal(values.at(0)[i]);
    return sql;
  }

  std::optional<std::uint64_t> sample_definition(tables::SampleKind) const override {
    return runtime::murmur64(runtime::joined(table_.columns, [](auto& column) {
      return column.name + " " + column.declared;
    }));
  }

 private:
  using Indexes = std::vector<std::size_t>;

  static Indexes indexes_of(const tables::Key& key) {
    Indexes indexes;
    for (const auto* column : key) indexes.push_back(column->index);
    return indexes;
  }

  bool will_be_repeated() const { return !outcome_.widenings.empty(); }
  bool has_only_inserts() const { return operation_ == Operation::insert && key_.empty() && deletes_.size() == 0; }
  std::string name_of(std::size_t column) const { return quoted_name(table_.columns[column].name); }
  std::string names_of(const Indexes& columns) const {
    return runtime::joined(columns, [this](std::size_t column) { return name_of(column); });
  }

  /// Compares the table `t` with the staged rows `s`.
  std::string has_same(const Indexes& columns, const char* comparison = " = ") const {
    const auto compare = [&](std::size_t column) {
      return "t." + name_of(column) + comparison + StagedRows::value_sql(column);
    };
    return runtime::joined(columns, compare, " AND ");
  }

  /// Sets `cells_`, `key_cells_` and `row_key_`.
  Result<void> encode(const tables::Row& row) {
    if (!std::ranges::equal(row.key, key_, {}, &tables::TargetColumn::index)) {
      FLEXI_TRY(flush());
      FLEXI_TRY(check_key(row.key));
      key_ = indexes_of(row.key);
    }
    cells_.resize(row.cells.size());
    auto* encoded = cells_.data();
    for (const auto& cell : row.cells) {
      const auto column = cell.column->index;
      encoded->column = column;
      encoded->text = {};
      if (!encoders_[column].encode(cell.value, *encoded) && !request_widening(cell))
        return core::with_code(tables::kRefusedUnwritten, cell.refusal(encoders_[column].refusal()));
      ++encoded;
    }
    return encode_key();
  }

  Result<void> encode_key() {
    row_key_.clear();
    key_cells_.clear();
    for (const auto column : key_) {
      const auto cell = std::ranges::find(cells_, column, &Cell::column);
      if (cell == cells_.end() || cell->form == Cell::Form::null)
        return core::with_code(tables::kRefusedUnwritten,
                               core::invalid_argument("column " + name_of(column) + ": the key has no value"));
      key_cells_.push_back(*cell);
      if (cell->form == Cell::Form::bits)  // 1.0 is 1.00
        row_key_.append(reinterpret_cast<const char*>(&cell->bits), sizeof cell->bits);
      else core::append_sized(row_key_, cell->text);
    }
    return core::ok();
  }

  /// @return whether a wider type will take the value
  bool request_widening(const tables::Row::Cell& cell) {
    const auto& column = table_.columns[cell.column->index];
    if (!column.is_copied() || cell.value.kind != tables::Value::Kind::number) return false;
    const auto wider = decimal_for_value(column.type, cell.value.text);
    if (!wider) return false;
    auto& wanted = outcome_.widenings[{definition_.name, column.name}];
    if (wanted.scale <= wider->scale) wanted = *wider;
    return true;
  }

  /// Puts the encoded row into the temporary table.
  Result<Indexes> load_alone() {
    StagedRows alone(table_, parser_);
    alone.add(cells_);
    FLEXI_TRY(alone.load(session_, {}));
    return alone.columns();
  }

  void queue_delete() {
    const auto earlier = write_of_key_.extract(row_key_);
    if (earlier) writes_.drop(earlier.mapped());
    deletes_.add(key_cells_);
  }

  Result<void> queue_write(Operation operation) {
    if (operation != operation_ && writes_.size() > 0) {
      FLEXI_TRY(flush());
    }
    operation_ = operation;
    if (!key_.empty()) {
      const auto [earlier, is_first] = write_of_key_.try_emplace(row_key_, writes_.size());
      if (!is_first) return queue_further_write(earlier->second);
    }
    writes_.add(cells_);
    return core::ok();
  }

  /// @param last the row of `writes_` that has the same key
  Result<void> queue_further_write(std::size_t& last) {
    if (operation_ == Operation::insert_new) {
      ++outcome_.counts.skipped;
      return core::ok();
    }
    if (!writes_.is_covered(last, cells_)) {
      FLEXI_TRY(flush());
      return queue_write(operation_);
    }
    writes_.replace(last, cells_);
    last = writes_.size() - 1;
    return core::ok();
  }

  Result<void> send_all() {
    FLEXI_TRY(session_.finish_background());
    if (deletes_.size() > 0) {
      FLEXI_TRY(deletes_.load(session_, {}));
      FLEXI_TRY(session_.execute("DELETE FROM " + name_ + " t USING " + staged_ + " WHERE " + has_same(key_)));
    }
    if (writes_.size() == 0) return core::ok();
    if (operation_ == Operation::insert) return writes_.send(session_, insert_sql(), columns_with_defaults());

    const bool updates = operation_ == Operation::upsert && writes_.columns().size() > key_.size();
    FLEXI_TRY(writes_.load(session_, updates ? writes_.columns() : columns_with_defaults()));
    auto insert = insert_sql() + " " + staged_;
    std::optional<std::uint64_t> updated;
    if (updates) {
      FLEXI_TRY(updated, session_.change(update_sql()));
    }
    if (updated != 0U) insert += " ANTI JOIN " + name_ + " t ON " + has_same(key_) + " ORDER BY s.rowid";
    FLEXI_TRY(const auto inserted, session_.change(insert));
    if (operation_ == Operation::insert_new) outcome_.counts.skipped += write_of_key_.size() - inserted;
    return core::ok();
  }

  Indexes columns_with_defaults() const {
    auto columns = writes_.columns();
    std::erase_if(columns, [this](std::size_t column) { return !table_.columns[column].has_default(); });
    return columns;
  }

  /// Up to its FROM clause.
  std::string insert_sql() const {
    const auto value = [this](std::size_t column) {
      return writes_.value_sql(column, table_.columns[column].default_sql);
    };
    return "INSERT INTO " + name_ + " (" + names_of(writes_.columns()) + ") SELECT " +
           runtime::joined(writes_.columns(), value) + " FROM";
  }

  std::string update_sql() const {
    auto columns = writes_.columns();
    std::erase_if(columns, [this](std::size_t column) { return std::ranges::count(key_, column) > 0; });
    const auto assignment = [this](std::size_t column) {
      return name_of(column) + " = " + writes_.value_sql(column, "t." + name_of(column));
    };
    return "UPDATE " + name_ + " t SET " + runtime::joined(columns, assignment) + " FROM " + staged_ + " WHERE " +
           has_same(key_);
  }

  Session& session_;
  const Table table_;
  const tables::TableDefinition definition_;
  const std::string name_, staged_ = std::string(StagedRows::kTable) + " s";
  WriteOutcome& outcome_;
  parquet::JsonTokens parser_;
  std::vector<CellEncoder> encoders_;  ///< by column
  // Of the last row.
  std::vector<Cell> cells_, key_cells_;
  std::string row_key_;
  // What is not sent yet.
  Indexes key_;
  Operation operation_ = Operation::insert;
  StagedRows deletes_{table_, parser_}, writes_{table_, parser_};
  std::unordered_map<std::string, std::size_t> write_of_key_;
};

}  // namespace

Result<void> WriteOutcome::check() const {
  if (widenings.empty()) return core::ok();
  return core::with_code(tables::kWriteAgain, core::unavailable("a column of decimals must be widened"));
}

std::unique_ptr<tables::TargetTable> make_target_table(Session& session, const std::string& name, Table table,
                                                       bool may_round, WriteOutcome& outcome) {
  return std::make_unique<DuckdbTable>(session, name, std::move(table), may_round, outcome);
}

}  // namespace flexi::connectors::duckdb
