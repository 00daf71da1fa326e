// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stream does not carry migrations, so they are found by comparing the catalog with digests in the checkpoint.
//
// Invariant: in doubt, a migration counts as one that has changed rows.

#include <map>
#include <set>

#include "connectors/postgres/changes/catalog.hpp"
#include "connectors/postgres/changes/position.hpp"

namespace flexi::connectors::postgres {

/// What the catalog has about one table now.
class TableState {
 public:
  /// It takes no lock on the tables. One that has been dropped has an empty state.
  static core::Result<std::map<std::uint32_t, TableState>> read(Catalog& catalog, std::span<const CapturedTable> tables,
                                                                const std::string& publication);

  TableVersion version() const;
  /// @return how rows may have changed without events; empty: they have not
  std::string_view silent_change_since(const TableVersion& earlier) const;
  bool has_partition(std::uint32_t oid) const;
  using Labels = std::set<std::string, std::less<>>;
  /// Those that `version` covers, by the declared type of each column that holds an enum or an array of one.
  std::map<std::uint32_t, Labels> labels(const TableVersion& version) const;

 private:
  struct Fact {
    char kind;  ///< see the query
    std::uint64_t column, oid;
    std::string text;
    bool flag;
  };
  /// Of the facts of these kinds that `limits` already covered.
  std::uint64_t digest(std::string_view kinds, const TableVersion& limits) const;

  std::vector<Fact> facts_;
};

/// As TableVersion::columns.
std::uint64_t columns_digest(const std::vector<RelationColumn>& columns);

}  // namespace flexi::connectors::postgres
