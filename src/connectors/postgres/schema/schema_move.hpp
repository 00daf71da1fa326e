// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares and moves what a mirror between PostgreSQL databases leaves out: views, functions, triggers, policies,
// owners, grants and settings.
//
// Invariant: an object is replaced or dropped only if we have created it and nobody has edited it, or if it equals the
//   source's. Nothing is dropped with CASCADE.
// Invariant: an object that lends its owner's rights gets that owner with its creation, or is not created. A table's
//   grants wait for its row-level security.
// Invariant: what pg_dump keeps is moved or is a finding, unless it changes no result.
// Recovery: what was dropped for the mirror's sake is recorded (created_objects.hpp), and the next run restores it.

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/table.hpp"
#include "tables/cut_over/findings.hpp"

namespace flexi::connectors::postgres {

/// Why the destination has refused an object or a grant, by its key in CreatedObjects.
using Refusals = std::map<std::string, std::string>;

struct SchemaMoveOptions {
  TableAddress source{}, destination{};
  std::set<std::string> tables{};       ///< the display_name() of each selected table
  std::vector<std::string> silenced{};  ///< what these codes cover is left as it is
  bool is_whole = false;                ///< otherwise it only keeps existing objects out of the mirror's way
  bool is_staging = false;              ///< no application is about to move
  bool has_seals = false;               ///< an application may be using the existing objects, so they stay
  std::function<bool()> is_cancelled{};

  bool is_silenced(core::Code code) const { return std::ranges::count(silenced, code->name) > 0; }
};

/// What a review takes as still to come.
enum class Outlook {
  nothing,
  resume,   ///< SchemaMove::resume()
  complete  ///< also the rows, and SchemaMove::complete()
};

/// Each call opens its own connections, reads both catalogs, and writes in one transaction.
class SchemaMove {
 public:
  explicit SchemaMove(SchemaMoveOptions options) : options_(std::move(options)) {}

  /// Is quick. False: a move that is not whole has nothing to do.
  static core::Result<bool> has_work(const TableAddress& destination, const std::function<bool()>& is_cancelled);

  /// Before the rows: creates the functions and types that tables may need, and drops what would stop the mirror.
  /// @param approve gets what will remain wrong; false undoes everything
  /// @return conflict if the mirror could not follow a migration
  core::Result<void> prepare(const std::function<bool(const tables::Review&)>& approve);
  /// Between the last migration and complete(), which restores the objects that have used them.
  core::Result<void> drop_kept_columns();
  /// After the rows: creates and updates the objects, owners, grants and settings, and refreshes materialized views.
  /// @return the views that it could not refresh
  core::Result<tables::Findings> complete();
  /// After the seal: fills the tables of extensions, which review() has tried.
  core::Result<void> copy_extension_rows();
  /// Turns off what we have created, and what keeps our role from reading or mirroring the rows.
  core::Result<void> suspend();
  core::Result<void> resume();
  /// Changes nothing.
  core::Result<tables::Review> review(Outlook outlook) const;
  /// Why objects that prepare() has dropped are not back.
  const Refusals& refusals() const { return refusals_; }
  bool has_dropped_objects() const { return has_dropped_objects_; }

 private:
  SchemaMoveOptions options_;
  Refusals refusals_;
  bool has_dropped_objects_ = false;
};

/// Refreshes the materialized views that read these tables, whatever their source.
/// @param names each display_name()
/// @return the views that it could not refresh
core::Result<tables::Findings> refresh_views_of(const TableAddress& database, const std::set<std::string>& names,
                                                const std::function<bool()>& is_cancelled);

}  // namespace flexi::connectors::postgres
