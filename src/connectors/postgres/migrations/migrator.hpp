// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>

#include "connectors/postgres/migrations/index_builder.hpp"
#include "connectors/postgres/migrations/obstacle.hpp"
#include "connectors/postgres/migrations/suspensions.hpp"
#include "connectors/postgres/migrations/table_migration.hpp"
#include "connectors/postgres/migrations/translation.hpp"
#include "connectors/postgres/table.hpp"
#include "tables/control_event.hpp"

namespace flexi::connectors::postgres {

/// What a mirror with `create=yes` does besides writing rows. Each method runs within a transaction of its own, and may
/// take long.
/// Lifetime/threads: one transaction
class Migrator {
 public:
  struct Context {
    std::string action;
    /// Of the destination's address; an empty table: each event goes to the table of its own name.
    std::string schema, table;
    tables::ClearOptions clear;
    bool ignores_foreign_keys = false;           ///< otherwise they would refuse changes, and are not created
    std::set<std::string> refused_statements{};  ///< not tried again until a definition changes

    tables::MirrorOptions options{};
    IndexJobs jobs{};
    /// By the source's display_name(), the tables whose names differ in case.
    std::map<std::string, std::string> other_names{};
    const TableAddress* address = nullptr;
    /// The first `settled` ends a single snapshot. After later ones, more changes would suspend everything again.
    bool has_restored = false;

    /// The schema and the name of a source's table here, unless its case differs.
    std::pair<std::string, std::string> usual_name(const rows::Schema& source) const {
      return address->mirror_name(source.schema, source.table);
    }
    /// Whether the option `schema` places the tables.
    bool has_own_schema() const { return table.empty() && !address->schema.empty(); }
    void note_name(const rows::Schema& source, const std::string& name);
  };

  Migrator(DdlSession& session, TableRegistry registry, Context& context)
      : session_(session), registry_(std::move(registry)), context_(context) {}

  core::Result<void> apply(const tables::ControlEvent& event);
  /// One event, or the `snapshot` events of several missing tables.
  core::Result<void> apply_all(std::span<const tables::ControlEvent> events);
  /// @param name here and below: MirroredTable::name
  core::Result<void> truncate(const std::string& name);
  /// After the table has refused a change: creates its key, widens a column, or drops constraints that the source did
  /// not have at that time.
  /// @return `refusal` with a remedy, if neither applies
  core::Result<void> repair(const Obstacle& obstacle, core::Error refusal);

 private:
  using Name = std::pair<std::string, std::string>;  ///< a schema and a table

  /// The table that already mirrors it, or else the one with its name, or else an empty one that differs in case.
  core::Result<Name> choose_name(const rows::Schema& source);
  core::Result<rows::Schema> wanted_definition(const tables::ControlEvent& event, const Name& name,
                                               const MirroredTable* stored, bool exists);
  core::Result<void> define(const tables::ControlEvent& event);
  /// As define() would register it, if it has no predecessor.
  core::Result<MirroredTable> new_table(const tables::ControlEvent& event);
  /// If the source has renamed a table that this flow owns, renames its mirror to `table`.
  core::Result<void> follow_rename(MirroredTable& table, const rows::Schema& wanted);
  /// If the table is still a partition of one that this flow owns, the source has detached it. Its root gets a new
  /// snapshot too.
  core::Result<void> follow_detach(const std::string& name, const rows::Schema& wanted);
  /// @return whether the table may be cleared
  core::Result<bool> claim(MirroredTable& table, const std::string& scope);
  /// Whether this flow has written it from the same database as `sibling`.
  bool is_own(const MirroredTable& table, const rows::Schema& sibling) const;
  core::Result<MirroredTable> find(const std::string& name);
  /// Whether its name is the one that this address gives it. A source may have mirrors in several schemas.
  bool is_in_own_schema(const MirroredTable& table) const;
  /// As the flow that has created the table would, which may be another.
  core::Result<void> widen(const Obstacle& obstacle, const rows::Schema& actual, const core::Error& refusal);

  Suspensions suspensions() { return {session_, registry_.table()}; }
  core::Result<void> reinstate() { return session_.suspend ? suspensions().reinstate(context_.action) : core::ok(); }

  // In settlement.cpp.
  struct Unsettled {
    MirroredTable table;
    rows::Schema actual{};
    tables::Omissions omissions{};
  };
  using NextKeys = std::map<std::string, std::uint64_t>;
  core::Result<void> settle(const rows::Schema& settled);
  /// Those that the source has dropped stay as they are.
  /// @return each MirroredTable::name
  core::Result<std::set<std::string>> settle_dropped_tables(const rows::Schema& settled);
  /// Of the tables that exist and are from this source.
  core::Result<std::vector<MirroredTable>> select_own(const rows::Schema& settled, const std::string& condition);
  core::Result<NextKeys> follow_statements(const rows::Schema& settled);
  /// Gives the tables of another engine their objects, and drops those that are outdated.
  core::Result<void> plan_objects(const rows::Schema& settled);
  core::Result<tables::Neighbours> find_neighbours(const std::vector<MirroredTable>& all);
  /// Suspended keys are not missing.
  core::Result<void> add_suspended_keys(std::vector<Unsettled>& unsettled);
  core::Result<void> build_large_indexes(std::vector<Unsettled>& unsettled);
  core::Result<void> create_missing(Unsettled& unsettled, const ObjectKind& kind);

  DdlSession& session_;
  TableRegistry registry_;
  Context& context_;
};

}  // namespace flexi::connectors::postgres
