// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/changes/catalog.hpp"
#include "connectors/postgres/changes/position.hpp"
#include "core/source.hpp"

namespace flexi::connectors::postgres {

/// How the rows of one table are written.
struct RowLayout {
  struct Field {
    RelationColumn column;
    std::string quoted_name;  ///< as JSON
    ValueType type;
    bool is_key;
  };

  std::vector<Field> fields;
  bool has_key = false;
  std::string source;  ///< the start of the member "source"

  /// @param key if a column of it is missing, the rows have none
  static core::Result<RowLayout> of(Catalog& catalog, const std::string& database, const CapturedTable& table, const std::vector<RelationColumn>& columns,
                                    const std::vector<std::string>& key);
};

struct RowEvent {
  char op = 'r';
  const Tuple *before = nullptr, *after = nullptr;
  bool is_before_whole = true;  ///< otherwise only its replica identity is written
  Lsn lsn = 0;
  std::uint64_t ordinal = 0;
  std::uint32_t transaction = 0;  ///< 0: it is part of a snapshot
  core::Timestamp time{};
};

/// Adds change events to an intake, and counts them in a position.
/// Lifetime/threads: the source's thread; the arguments of the constructor outlive it
class EventWriter {
 public:
  EventWriter(core::Intake& intake, ChangePosition& position)
      : intake_(intake), position_(position), partition_(position.slot + " " + std::to_string(position.first_lsn)) {}

  /// @return as Intake::add()
  bool add(const RowLayout& layout, const RowEvent& event);

 private:
  void append_row(std::string& out, const RowLayout& layout, const Tuple* row, auto is_wanted);
  void append_names(std::string_view member, const RowLayout& layout, const Tuple& row, auto is_wanted);

  core::Intake& intake_;
  ChangePosition& position_;
  const std::string partition_;
  std::string value_, key_, dedup_key_;
};

}  // namespace flexi::connectors::postgres
