// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/row_changes.hpp"

#include <algorithm>

#include "connectors/mysql/changes/cascade_facts.hpp"
#include "connectors/mysql/changes/cascade_writer.hpp"
#include "runtime/text/unicode.hpp"

namespace flexi::connectors::mysql::changes {

using binlog::Event;
using core::Result;

void RowChanges::limit_memory() {
  constexpr std::size_t kMaxTableMaps = 2048;
  if (tables_.size() > kMaxTableMaps) tables_.clear();
}

Result<void> RowChanges::parse_map(MappedTable& table) const {
  if (!table.map.columns.empty()) return core::ok();
  FLEXI_TRY(table.map, binlog::TableMap::parse(table.body, capture_.server.is_mariadb() ? binlog::Flavor::mariadb
                                                                                        : binlog::Flavor::mysql));
  return core::ok();
}

Result<void> RowChanges::add(const Event& event, const Landmark& transaction, std::uint64_t number) {
  constexpr std::uint64_t kNoTable = 0xffff'ffff'ffff;  // of an event that only ends a statement
  auto& table = tables_[event.table_id];
  if (event.kind == Event::Kind::table_map) {
    if (table.body != event.body)
      table = {.body = std::string(event.body), .name = capture_.server.normal(binlog::TableMap::name_in(event.body))};
    return core::ok();
  }
  if (table.body.empty() && event.table_id != kNoTable) return binlog::damaged("table id");
  const bool logs_cascades = event.logs_cascades && !capture_.server.is_mariadb();
  const bool may_cascade = event.kind != Event::Kind::insert && event.checks_foreign_keys && !logs_cascades;
  sends_cascades_ =
      may_cascade && capture_.options.mirror_differences && capture_.followed(table.name, transaction.gtid);
  if (may_cascade && !sends_cascades_)
    for (const auto& [dependent, cause] : capture_.choice.cascades.dependents(table.name)) {
      FLEXI_TRY(const bool cascades, causes(cause, table, event));
      if (cascades) capture_.mark_cascade(dependent, transaction.gtid);
    }
  const auto* name = capture_.followed(table.name, transaction.gtid);
  if (!name) return core::ok();
  FLEXI_TRY(parse_map(table));
  if (!table.logged) {
    FLEXI_TRY(table.logged, LoggedTable::of(capture_, *name, table.map));
  }
  const auto& logged = *table.logged;
  const binlog::RowReader rows(table.map, event);
  if (!logged.is_complete_in(rows)) {
    capture_.mark_missing(table.name, transaction.gtid,
                          "a session logged incomplete rows (see its binlog_row_image and binlog_row_value_options, "
                          "and binlog_row_metadata)");
  } else if (!logged.matches_definition() && capture_.options.snapshot) {
    capture_.mark_missing(table.name, transaction.gtid, "its logged columns differ from its known definition");
  } else {
    FLEXI_TRY(add_rows(logged, rows,
                       event.kind == Event::Kind::insert   ? 'c'
                       : event.kind == Event::Kind::update ? 'u'
                                                           : 'd',
                       transaction, number << 32));
  }
  return core::ok();
}

Result<bool> RowChanges::causes(const CascadeCause& cause, MappedTable& table, const Event& event) {
  if (event.kind == Event::Kind::remove) return cause.on_delete;
  for (const auto& name : cause.updated_columns) {
    if (!parse_map(table)) return true;
    const auto& columns = table.map.columns;
    const auto index =
        static_cast<std::size_t>(std::ranges::find(columns, name,
                                                   [](auto& column) { return runtime::without_case(column.name); }) -
                                 columns.begin());
    binlog::RowReader rows(table.map, event);
    if (index == columns.size() || !rows.has_column(index)) return true;
    for (bool has_row = true; has_row;) {
      FLEXI_TRY(has_row, rows.next(before_image_, after_image_));
      if (has_row && before_image_[index] != after_image_[index]) return true;
    }
  }
  return false;
}

Result<void> RowChanges::add_rows(const LoggedTable& table, binlog::RowReader rows, char op,
                                  const Landmark& transaction, std::uint64_t ordinal) {
  auto& position = capture_.position;
  position.partial = transaction;
  for (;;) {
    FLEXI_TRY(const bool has_row, rows.next(before_image_, after_image_));
    if (!has_row) return core::ok();
    if (++ordinal <= position.ordinal) continue;
    RowEvent event{.op = op};
    if (op != 'c') {
      FLEXI_TRY(event.before, table.convert(capture_, before_image_, before_));
    }
    if (op != 'd') {
      FLEXI_TRY(event.after, table.convert(capture_, after_image_, after_));
    }
    position.ordinal = ordinal;
    const auto& name = table.layout().table_name;
    const auto earlier_count = position.count;
    // A cascade may have left a table without a key waiting for its snapshot.
    bool has_room = !position.tables.at(name).takes(transaction.gtid) || capture_.writer.add(table.layout(), event);
    capture_.progress[name].changes += position.count - earlier_count;
    note_spellings(position, table.layout(), event.after);
    if (sends_cascades_) has_room &= add_cascades(capture_, table.layout(), event, transaction.gtid);
    if (has_room) continue;
    FLEXI_TRY(capture_.push());
  }
}

}  // namespace flexi::connectors::mysql::changes
