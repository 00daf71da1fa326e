// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the changes of one table as Debezium's PostgreSQL connector does.
//
// Invariant: no value is altered. If a column's type cannot hold one, such as NaN, that event has the column as a
// string.

#include <memory>
#include <vector>

#include "connectors/postgres/changes/debezium_type.hpp"
#include "connectors/postgres/changes/event_writer.hpp"
#include "drivers/changes/debezium/envelope.hpp"

namespace flexi::connectors::postgres {

class DebeziumTable {
 public:
  static core::Result<std::shared_ptr<const DebeziumTable>> of(Catalog& catalog, const std::string& database,
                                                               const CapturedTable& table, const RowLayout& layout);

  const std::string& topic() const { return envelope_.topic(); }
  /// @param key empty afterwards if there is none
  void write(const RowEvent& event, std::string& key, std::string& value) const;

 private:
  struct Field {
    std::string name;
    DebeziumType type;
    bool is_key, is_optional;
  };

  explicit DebeziumTable(drivers::changes::Envelope envelope) : envelope_(std::move(envelope)) {}
  void write_schemas();
  /// Appends the members and the closing brace. @param misfits receives the fields whose types cannot hold their values
  void append_row(std::string& out, const Tuple& row, bool only_key, std::vector<std::size_t>& misfits) const;

  drivers::changes::Envelope envelope_;
  std::vector<Field> fields_;
  std::string key_start_, value_start_;
};

}  // namespace flexi::connectors::postgres
