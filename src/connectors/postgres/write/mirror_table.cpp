// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/mirror_table.hpp"

#include <algorithm>

#include "connectors/postgres/write/batched_table.hpp"
#include "connectors/postgres/write/cell_columns.hpp"
#include "connectors/postgres/write/refusal.hpp"
#include "core/error_codes.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/structure/enum_cast.hpp"
#include "tables/write/key_advice.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

std::string missing_key_message(const Mirror& mirror, const Target& target) {
  const auto& table = mirror.address.table;
  std::string columns;
  for (const auto* column : target.key) columns += (columns.empty() ? "" : ", ") + pg::quoted_name(column->name);
  const auto create = "CREATE UNIQUE INDEX ON " + table + " (" + columns + ")";
  const auto replace = "ALTER TABLE " + table + " DROP CONSTRAINT " + pg::quoted_name(mirror.primary_key_name) +
                       ", ADD PRIMARY KEY (" + columns + ")";
  return "no unique index covers the changes' key. " +
         tables::missing_key_advice(create, mirror.primary_key.empty() ? "" : replace);
}

core::Error narrow_column(const Mirror& mirror, const Column& column, const ValueLimit& limit,
                          const std::string& value) {
  const auto name = pg::quoted_name(column.name), subject = "the column " + name;
  if (limit.takes_new_labels && !tables::is_enum_label(value))
    return core::not_found(subject +
                           " has an enum type, whose labels cannot have a NUL or more than 63 bytes. Changes wait "
                           "until you run: ALTER TABLE " +
                           mirror.address.table + " ALTER " + name + " TYPE text");
  if (limit.kind == ValueLimit::Kind::label)
    return core::not_found(subject + " has no enum value " + quoted_literal(value) +
                           ". Changes wait until you repeat the source's RENAME VALUE, or run: ALTER TYPE " +
                           limit.enum_type + " ADD VALUE " + quoted_literal(value));
  return core::not_found(subject + " is " + column.declared_type + ", which would round " + value +
                         ". Changes wait until you add ?round=yes, or give it the source's type: ALTER TABLE " +
                         mirror.address.table + " ALTER " + name + " TYPE …");
}

/// The source's text was JSON already, and its column keeps that text.
bool is_verbatim_json(const tables::Row::Cell& cell) {
  return cell.column->base_type == "json" && cell.value.text == cell.field.text;
}

class MirrorTable final : public BatchedTable {
 public:
  MirrorTable(MirrorContext context, const Mirror& mirror)
      : BatchedTable(context.session, mirror.address, mirror.layout, may_merge(context, mirror)), context_(context),
        mirror_(mirror) {
    for (const auto* column : layout_.columns) {
      const auto found = mirror.limits.find(column->name);
      const bool has_limit =
          found != mirror.limits.end() && (!context.options.round || found->second.kind == ValueLimit::Kind::label);
      states_.push_back({.limit = has_limit ? &found->second : nullptr,
                         .drops_members = !context.options.round && column->base_type.starts_with("jsonb")});
      if (mirror.ranges.contains(column->name)) states_.back().range = &mirror.ranges.at(column->name);
    }
  }

  Result<void> write(const tables::Row& row, tables::Operation operation) override {
    using Pending = PendingChanges::Operation;
    FLEXI_TRY(encode(row));
    FLEXI_TRY(take_turn());
    if (operation == tables::Operation::remove) return add(change_, Pending::remove);
    if (operation == tables::Operation::upsert_partial) return update_partly(row.is_insert);
    if (operation == tables::Operation::replace) reset_missing_columns();
    const bool is_new = row.key.empty() ? context_.options.create : row.is_snapshot && expects_new_keys_;
    return add(change_, is_new && may_copy_ ? Pending::copy : Pending::upsert);
  }

  Result<bool> begin_cells(const drivers::changes::CellLayout& layout) override {
    const auto columns = columns_for_cells(mirror_, layout);
    if (columns.empty() || !expects_new_keys_ || context_.triggers.fires_any()) return false;
    FLEXI_TRY(take_turn());
    FLEXI_TRY(flush());
    if (columns != cell_copy_.columns) pin_column_types(session_, mirror_.address.table, columns, on_error({}));
    cell_copy_ = {.columns = columns,
                  .sql = copy_statement(address_, columns),
                  .is_binary = layout.encoding == drivers::changes::CellEncoding::binary};
    FLEXI_TRY(begin_cell_copy());
    return true;
  }

  Result<void> write_cells(std::string_view row) override {
    if (!session_.is_copying(&cell_copy_)) {
      FLEXI_TRY(begin_cell_copy());
    }
    return session_.copy_encoded_row(row);
  }

  Result<bool> remove_one(const tables::Row& row) override { return change_one(row, nullptr); }

  Result<bool> update_one(const tables::Row& before, const tables::Row& after) override {
    // An identity column that is GENERATED ALWAYS can be inserted, but not updated.
    if (std::ranges::any_of(after.cells, [](auto& cell) { return cell.column->is_generated; }))
      return BatchedTable::update_one(before, after);
    return change_one(before, &after);
  }

  Result<std::string> sample_query(const tables::Row& row) override {
    FLEXI_TRY(encode(row));
    return postgres::sample_query(mirror_.scope, change_.target, change_.row);
  }

  std::optional<std::uint64_t> sample_definition(tables::SampleKind kind) const override {
    // A table that was restored without its indexes is checked once it has a key again.
    if (!mirror_.is_readable || (kind == tables::SampleKind::row && mirror_.unique_indexes == 0)) return {};
    auto digest = runtime::murmur64(mirror_.output_settings, static_cast<std::uint64_t>(kind));
    // A sample from before the table had children lacks ONLY, and would now include their rows.
    if (mirror_.scope != address_.table) digest = runtime::murmur64(mirror_.scope, digest);
    for (const auto& [name, column] : mirror_.definition.columns)
      digest = runtime::murmur64(column.declared_type, runtime::murmur64(name, digest));
    for (const auto& [name, limit] : mirror_.limits)
      for (const auto& label : limit.labels) digest = runtime::murmur64(label, digest);
    return digest;
  }

 private:
  struct ColumnState {
    const ValueLimit* limit = nullptr;
    bool drops_members = false;
    std::uint64_t last_row = 0;  ///< that had it
    const Mirror::Range* range = nullptr;
  };

  struct CellCopy {
    std::vector<const Column*> columns{};
    std::string sql{};
    bool is_binary = false;
  };

  Result<void> begin_cell_copy() {
    if (cell_copy_.is_binary) return session_.begin_binary_copy(&cell_copy_, cell_copy_.sql, copy_handlers());
    return session_.begin_copy(&cell_copy_, cell_copy_.sql, copy_handlers());
  }

  /// Skipping a change could make two rows collide in a second unique index.
  static bool may_merge(const MirrorContext& context, const Mirror& mirror) {
    return !context.triggers.fires_any() && mirror.definition.stores_rows() && mirror.unique_indexes <= 1;
  }

  /// Triggers see the order of the tables' changes, and without `create`, two names may lead to the same rows.
  Result<void> take_turn() {
    auto* previous = std::exchange(context_.writes.last_table, this);
    if (!previous || previous == this || (context_.options.create && !context_.triggers.fires_any())) return core::ok();
    return previous->flush();
  }

  Result<void> encode(const tables::Row& given) {
    auto& [target, row, reset] = change_;
    target.key.clear();
    row.columns.clear();
    row.cells.clear();
    reset.clear();
    ++encoded_rows_;
    for (const auto* column : given.key) target.key.push_back(layout_.own(column));
    for (const auto& each : given.cells) {
      const auto* column = layout_.columns[each.column->index];
      const auto cell = cell_of(each.value);
      auto& state = states_[each.column->index];
      state.last_row = encoded_rows_;
      row.columns.push_back(column);
      row.cells.push_back(cell);
      if (cell && state.range && !state.range->values.contains(*cell) && !is_verbatim_json(each)) {
        FLEXI_TRY(note_misfit(*column, *state.range));
      }
      if (!cell || (!state.limit && !state.drops_members)) continue;
      FLEXI_TRY(check_value(*column, state, *cell, given.is_document));
    }
    return core::ok();
  }

  Result<void> note_misfit(const Column& column, const Mirror::Range& range) const {
    context_.writes.obstacle.column = column.name;
    if (!range.is_provisional) return core::ok();
    context_.writes.obstacle = {.table = mirror_.name, .sqlstate = Obstacle::kMisfit, .column = column.name};
    return core::invalid_argument("a value does not fit the column " + pg::quoted_name(column.name) + ", which is " +
                                  column.declared_type);
  }

  /// A document has no type that its column could follow, so it does not wait.
  Result<void> check_value(const Column& column, const ColumnState& state, std::string_view cell,
                           bool is_document) const {
    const auto subject = [&] { return "the column " + pg::quoted_name(column.name) + " of " + address_.table; };
    if (state.drops_members && runtime::has_repeated_name(cell))
      context_.diagnostics.report("json-member-dropped"_code,
                                  "a value repeats a member's name, and " + subject() + " keeps only the last",
                                  "use json instead of jsonb, or accept this with ?round=yes");
    const auto misfit = state.limit ? state.limit->find_misfit(cell, column) : std::nullopt;
    if (!misfit) return core::ok();
    if (state.limit->takes_new_labels) {
      context_.writes.obstacle = {
          .table = mirror_.name, .sqlstate = Obstacle::kNewLabel, .reason = *misfit, .column = column.name};
      return core::invalid_argument(narrow_column(mirror_, column, *state.limit, *misfit).message);
    }
    if (!is_document) return narrow_column(mirror_, column, *state.limit, *misfit);
    if (state.limit->kind != ValueLimit::Kind::label)
      context_.diagnostics.report("value-rounded"_code,
                                  subject() + " is " + column.declared_type + ", which rounds some values",
                                  "use a wider type, or accept this with ?round=yes");
    return core::ok();
  }

  void reset_missing_columns() {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const auto* column = layout_.columns[i];
      if (states_[i].last_row != encoded_rows_ && !column->is_generated && !column->is_identity)
        change_.reset.push_back(column);
    }
  }

  /// @param after null: it is deleted
  Result<bool> change_one(const tables::Row& before, const tables::Row* after) {
    FLEXI_TRY(take_turn());
    FLEXI_TRY(flush());
    std::vector<pg::Value> values;
    const auto add_value = [&values](const Cell& cell) {
      values.push_back(cell ? pg::text(std::string(*cell)) : pg::Value{.null = true});
    };
    FLEXI_TRY(encode(before));
    std::ranges::for_each(change_.row.cells, add_value);
    const auto compared = change_.row.columns;
    if (after) {
      FLEXI_TRY(encode(*after));
      std::ranges::for_each(change_.row.cells, add_value);
    }
    const auto sql =
        keyless_statement(mirror_.scope, compared, after ? Columns(change_.row.columns) : Columns(), values);
    FLEXI_TRY(const auto changed, session_.ask({sql, std::move(values)}, on_error({})));
    return changed.touched() > 0;
  }

  /// An upsert would fail on an unchanged column that is NOT NULL, even if the row exists.
  Result<void> update_partly(bool is_insert) {
    FLEXI_TRY(flush());
    const auto& [target, row, reset] = change_;
    ColumnArrays arrays(row.columns, target);
    arrays.add(row);
    FLEXI_TRY(update_identities(target, row.columns, arrays));
    FLEXI_TRY(queue(target, update_statement(mirror_.scope, target, row.columns), arrays));
    // An insert lacks columns only if the source no longer had the row, so a later change deletes it.
    if (is_insert) return core::ok();
    return queue(target, insert_missing_statement(address_, mirror_.scope, target, row.columns), arrays);
  }

  Result<void> send(const PendingChanges& changes) override {
    const auto& target = changes.target();
    const auto columns = changes.columns();
    if (const auto& keys = changes.deletes()) {
      FLEXI_TRY(queue(target, delete_statement(mirror_.scope, target), *keys));
    }
    const auto rows = changes.upserts();
    if (!rows) return core::ok();
    // During its snapshot, the table may have no index for ON CONFLICT.
    if (changes.are_new())
      return session_.queue_rows({insert_statement(address_, {}, columns, false), rows->values()}, rows->size(),
                                 copy_handlers());
    FLEXI_TRY(update_identities(target, columns, *rows));
    if (!mirror_.has_update_rules || target.key.empty())
      return queue(target, insert_statement(address_, target, columns, false, changes.reset()), *rows);
    FLEXI_TRY(queue(target, update_statement(mirror_.scope, target, columns, changes.reset()), *rows));
    return queue(target, insert_missing_statement(address_, mirror_.scope, target, columns), *rows);
  }

  WriteSession::Handlers copy_handlers() override {
    const auto explain = [this](core::Error error) {
      if (session_.failure().sqlstate != "23505" || !expects_new_keys_)
        return refused_change(context_, mirror_, std::move(error));
      context_.writes.tables_with_duplicates.insert(mirror_.name);
      return core::with_code(tables::kWriteAgain, core::unavailable(error.message, error.detail));
    };
    return {.on_error = explain};
  }

  /// Gives existing rows their new values of identity columns that are GENERATED ALWAYS.
  Result<void> update_identities(const Target& target, Columns columns, const ColumnArrays& rows) {
    if (target.key.empty()) return core::ok();
    for (const auto* column : columns.subspan(target.key.size())) {
      if (!column->is_generated) continue;
      FLEXI_TRY(const auto outdated,
                session_.ask({outdated_query(mirror_.scope, target, columns, *column), rows.values()},
                             on_error(target)));
      if (outdated.size() == 0) continue;
      // Deleting the row could cascade, and inserting it would move a child's row to its parent.
      if (context_.triggers.fires_any() || (mirror_.definition.has_children && mirror_.scope == address_.table)) {
        const auto name = pg::quoted_name(column->name);
        const auto problem = "the column " + name + " of " + address_.table +
                             " has a new value, but is GENERATED ALWAYS. Changes wait until you run: ALTER TABLE " +
                             address_.table + " ALTER " + name + " SET GENERATED BY DEFAULT";
        return core::with_code(tables::kUnknownRow, core::not_found(problem));
      }
      FLEXI_TRY(queue(target, reinsert_statement(address_, mirror_.scope, mirror_.definition, target, columns, *column),
                      rows));
    }
    return core::ok();
  }

  Result<void> queue(const Target& target, std::string sql, const ColumnArrays& rows) {
    if (mirror_.is_defined && mirror_.unique_indexes == 0 && !target.key.empty()) return missing_key(target);
    return session_.queue_rows({std::move(sql), rows.values()}, rows.size(), {.on_error = on_error(target)});
  }

  core::Error missing_key(const Target& target) {
    context_.writes.obstacle = {.table = mirror_.name, .sqlstate = "42P10"};
    return core::with_code(tables::kUnknownRow, core::conflict(missing_key_message(mirror_, target)));
  }

  WriteSession::OnError on_error(const Target& target) {
    return [this, target](core::Error error) {
      return session_.failure().sqlstate == "42P10"
                 ? missing_key(target)
                 : refused_change(context_, mirror_, std::move(error));
    };
  }

  const MirrorContext context_;
  const Mirror& mirror_;
  const bool may_copy_ = mirror_.takes_copy && !context_.triggers.fires_any();
  const bool expects_new_keys_ = mirror_.is_defined && !context_.writes.tables_with_duplicates.contains(mirror_.name);
  std::vector<ColumnState> states_;  ///< by TargetColumn::index
  std::uint64_t encoded_rows_ = 0;
  RowChange change_;
  CellCopy cell_copy_;
};

}  // namespace

std::unique_ptr<tables::TargetTable> make_mirror_table(MirrorContext context, const Mirror& mirror) {
  return std::make_unique<MirrorTable>(context, mirror);
}

core::Error refused_change(const MirrorContext& context, const Mirror& mirror, core::Error error) {
  const auto& [sqlstate, fields] = context.session.failure();
  context.writes.obstacle = {
      .table = mirror.name, .sqlstate = sqlstate, .reason = fields.message, .column = context.writes.obstacle.column};
  // Types such as tsvector and ltree report a malformed value as a syntax error.
  if (concerns_one_record(sqlstate) || sqlstate == "42601") error.kind = core::ErrorKind::invalid_argument;
  else if (sqlstate == "42501") error.kind = core::ErrorKind::permission_denied;
  else if (!core::is_transient(error.kind)) error.kind = core::ErrorKind::unavailable;
  error.message = "the table " + mirror.address.table + " refuses the change: " + error.detail;
  return error;
}

}  // namespace flexi::connectors::postgres
