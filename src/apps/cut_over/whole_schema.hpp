// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/mirror/mirror_addresses.hpp"
#include "connectors/postgres/schema/schema_move.hpp"
#include "tables/cut_over/findings.hpp"

namespace flexi::apps {

/// Whether both are whole PostgreSQL databases, and the mirror creates its tables in the source's schemas.
bool can_move_schema(const MirrorAddresses& addresses);

/// Adds the codes of the mirror's warnings whose causes WholeSchema::complete() removes, or else returns as findings.
std::vector<std::string> with_resolved_warnings(std::vector<std::string> silenced, const MirrorAddresses& addresses);

/// All that `verify` finds in the two catalogs.
core::Result<tables::Review> review_catalogs(const MirrorAddresses& addresses, const tables::MovedTables& moved,
                                             tables::MirrorState state);

/// What a command does around a mirror's run to the objects that are not tables. Unless can_move_schema(), it only
/// drops kept foreign keys, refreshes materialized views, and compares.
class WholeSchema {
 public:
  enum class Purpose {
    snapshot,  ///< only to keep existing objects from blocking a migration
    staging,   ///< --whole-schema
    cut_over
  };

  struct Options {
    Purpose purpose = Purpose::snapshot;
    std::vector<std::string> silenced{};
    core::Diagnostics diagnostics{};  ///< for notes
    std::function<bool()> is_cancelled{};
    bool is_dry_run = false;
  };

  WholeSchema(const MirrorAddresses& addresses, Options options)
      : addresses_(addresses), options_(std::move(options)) {}

  // These leave out the findings that are silenced.

  /// Before any row is copied. If it finds anything, it has changed nothing.
  core::Result<tables::Findings> prepare();
  /// Whether prepare() has left work for complete().
  bool is_unfinished() const { return is_unfinished_; }
  /// Once the mirror has caught up, and before its tables are described for complete(moved).
  core::Result<void> drop_kept_columns();
  /// Once the mirror has caught up. After a cut-over's call, the mirror can still continue until finish().
  core::Result<tables::Findings> complete(const tables::MovedTables& moved);
  core::Result<tables::Findings> complete();
  /// In place of complete(). It changes nothing.
  core::Result<tables::Findings> check(const tables::MovedTables& moved, tables::MirrorState state);
  /// After the seal.
  core::Result<void> finish();

 private:
  core::Result<void> open_move();
  core::Result<tables::Review> move_objects();
  core::Result<tables::Review> refresh_and_compare(const tables::MovedTables& moved) const;
  bool is_silenced(core::Code code) const;
  tables::Findings report(tables::Review review) const;

  const MirrorAddresses& addresses_;
  const Options options_;
  std::optional<connectors::postgres::SchemaMove> move_;
  bool is_unfinished_ = false;
  bool owes_extension_rows_ = false;  ///< not after an earlier seal, since which an application may have deleted them
};

/// "Fix the findings and run this again, or accept them with --silence a,b"
std::string findings_advice(const tables::Findings& findings);

}  // namespace flexi::apps
