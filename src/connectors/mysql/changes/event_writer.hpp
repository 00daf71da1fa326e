// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/mysql/changes/debezium_events.hpp"
#include "connectors/mysql/changes/position.hpp"
#include "core/source.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "tables/cascade_event.hpp"
#include "tables/control_event.hpp"
#include "tables/structure/structure_feed.hpp"

namespace flexi::connectors::mysql::changes {

/// How the rows of one table are written.
struct RowLayout {
  RowLayout(const std::string& database, const Table& table);

  std::string database_name, table_name;
  std::vector<Column> columns;
  std::vector<std::string> quoted_names;    ///< as JSON
  std::vector<std::size_t> all, key, json;  ///< indexes of columns
  std::string source;                       ///< the start of the member "source"
  /// Set by its first event in that format.
  mutable std::shared_ptr<const drivers::changes::TableEvents> debezium{};
};

struct RowEvent {
  char op = 'r';
  std::span<const Cell> before{}, after{};
};

/// Adds change events to an intake, and counts them in a position.
/// Lifetime/threads: the source's thread; the arguments of the constructor outlive it
class EventWriter {
 public:
  EventWriter(core::Intake& intake, Position& position, const drivers::changes::WrittenFormat& format)
      : intake_(intake), position_(position), debezium_(format) {}

  /// These set what the following events say of their source.
  void begin_snapshot(const RowLayout& layout);
  void begin_transaction(const Landmark& transaction);
  /// An update that changes the key, if only its case, becomes a delete and an insert.
  /// @return as Intake::add()
  bool add(const RowLayout& layout, const RowEvent& event);
  /// Adds nothing unless the intake needs it.
  /// @param table of the position; empty for `settled`
  void add_control_event(tables::ControlEvent::Kind kind, const std::string& table);
  /// @return as Intake::add()
  bool add_cascade(const tables::CascadePlan& plan, const tables::CascadeEvent& event) {
    return add_record({.value = event.str()}, plan.str());
  }

  tables::StructureFeed& structures() { return structures_; }

 private:
  bool add_record(const core::Record& record, std::string_view definition = {}, std::string_view topic = {});
  bool add_debezium(const RowLayout& layout, const RowEvent& event);
  void append_cells(runtime::ByteBuffer& out, const RowLayout& layout, std::span<const Cell> row,
                    const std::vector<std::size_t>& indexes);
  void append_json_nulls(std::string_view member, const RowLayout& layout, std::span<const Cell> row);

  core::Intake& intake_;
  Position& position_;
  tables::StructureFeed structures_;
  DebeziumEvents debezium_;
  std::string partition_, stamp_, dedup_key_;
  runtime::ByteBuffer value_, key_;
};

}  // namespace flexi::connectors::mysql::changes
