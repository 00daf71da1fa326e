// SPDX-License-Identifier: Apache-2.0
#pragma once

// The addresses that the endpoints of a cluster have had, so that processes with different settings agree on one.
//
// Invariants
//   - An endpoint's addresses are numbered in the order in which the journal first saw them.
//   - It returns to an older address only when no other member names a newer one.
//   - A source that returns to an address resumes at the last position that it had in that address's data.
// Format: an address is a retired SourceRow of flow 0. Its id is the number, its identity has the kind "address" and
//   the endpoint's id as its name, and its checkpoint is the position. Rows are added when an address first changes.
//   A member lists the numbers of its own addresses in NodeRow::configured.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"
#include "pipeline/admin/reconcile.hpp"

namespace flexi::pipeline {

/// Whether two canonical addresses are equal apart from their hosts and ports.
bool differs_only_in_hosts(std::string_view one, std::string_view other);

class AddressBook {
 public:
  AddressBook() = default;
  explicit AddressBook(const std::vector<core::SourceRow>& stored);

  std::optional<core::RowId> number_of(core::RowId endpoint, const core::EndpointIdentity& identity) const;
  /// Whether this process may make `own` the endpoint's address. One without a number is the newest.
  bool may_replace(core::RowId endpoint, const core::EndpointIdentity& own, const OtherProcesses& others) const;

  void add(core::RowId endpoint, const core::EndpointIdentity& identity, core::RowId number);
  /// Saves the position of a source that leaves its address.
  /// @return its position at that of `spec`; none: it has never left that one
  std::optional<std::string> exchange_position(const core::SourceRow& source, const SourceSpec& spec);
  /// Adds the rows that have changed.
  void stage(core::Transaction& transaction) const;

 private:
  struct Address {
    core::RowId number = 0;
    std::string checkpoint{};
    bool is_new = false, is_changed = false;
  };
  std::map<core::RowId, std::map<std::string, Address>> endpoints_;
};

}  // namespace flexi::pipeline
