// SPDX-License-Identifier: Apache-2.0
#pragma once

// Optional parts of a TableStore.

#include <span>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "rows/data_type.hpp"
#include "tables/control_event.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

class StructureDialect;

/// A database that creates and alters its mirrors itself. A migration is scheduled in a transaction without other
/// changes, runs when that commits, and can outlast a delivery.
class NativeMigrations {
 public:
  virtual ~NativeMigrations() = default;

  /// Before TableStore::mirror_name(): reads which tables have another name than on the source.
  virtual core::Result<void> load_names(std::string_view action) = 0;
  /// @param action Delivery::action
  virtual void schedule(ControlEvent event, std::string_view action) = 0;
  /// How many of the tables, from the first on, do not exist. One migration can create them all.
  virtual core::Result<std::size_t> count_missing(std::span<const std::string> tables) = 0;
  /// Adds the `snapshot` event of such a table to the migration that schedule() has begun with another.
  virtual void schedule_further(ControlEvent event) = 0;
  /// Whether a truncate of this open table is a migration. Otherwise TableStore::clear() does it.
  virtual bool takes_truncate(const std::string& table) const = 0;
  virtual void schedule_truncate(const std::string& table, std::string_view action) = 0;
  /// After a failed transaction, for the next one.
  /// @param is_alone it had one change
  /// @return whether a migration may help
  virtual bool schedule_repair(const core::Error& error, bool is_alone, std::string_view action) = 0;
  /// Replaces TableStore::commit().
  /// @return false: it is still running, and the store may only be asked this again
  virtual core::Result<bool> commit() = 0;
};

/// A database in which `create=yes` copies a source's exact types. They are written in its SQL.
class CopiedTypes {
 public:
  virtual ~CopiedTypes() = default;

  /// @param type empty: the column has none yet
  /// @return unavailable, with the remedy, if no type holds both
  virtual core::Result<void> widen_for_column(std::string& type, const std::string& column, const Schema& source,
                                              const Column& declared) = 0;
  /// @return an error for runtime::cell_problem(), if the column would change such a value
  virtual core::Result<void> widen_for_value(std::string& type, Type value) const = 0;
  /// It may give another family that is alike.
  virtual Type family_of(const std::string& type) const = 0;

  // The same errors, for a column with a NearestType.
  virtual core::Error type_conflict(const std::string& column, const rows::DataType& type,
                                    const rows::DataType& wanted) const {
    return core::unavailable("the column " + column + " is " + type.str() + ", but the source's is " + wanted.str());
  }
  virtual core::Result<void> check_value(const rows::DataType&, Type /*value*/) const { return core::ok(); }
};

}  // namespace flexi::tables
