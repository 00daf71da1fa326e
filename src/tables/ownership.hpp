// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mirror clears only tables that it created, found empty or was told to own, and that no other flow writes.

#include <string>
#include <string_view>

#include "runtime/config/options.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

struct ClearOptions {
  std::string own = "auto";
  bool truncate = true;

  void describe(runtime::OptionVisitor& v);
  bool never_clears() const { return own == "no" || !truncate; }
};

/// What a destination stores about each table, in `flexiconnect_tables`.
struct Ownership {
  std::string owner{};         ///< owner_name(); empty: it has none
  std::string other_writer{};  ///< the last flow other than its owner that has started to write it
};

/// It stays the same when a source is reset.
/// @param action Delivery::action
std::string owner_name(std::string_view action, const Schema& source);

/// For a flow whose changes begin without a snapshot: it becomes the owner of an empty table, or else another writer.
void join_table(const std::string& flow, bool is_empty, const ClearOptions& options, Ownership& ownership);
/// Whether the table may have rows that this flow has not written.
bool is_shared(const Ownership& ownership, const std::string& flow, const ClearOptions& options);

/// Decides at a snapshot or a truncate, and updates `ownership`, which the caller stores.
/// @return whether to clear the table; unavailable, naming the options, if the changes must wait
core::Result<bool> claim_table(const std::string& table, const std::string& flow, bool is_empty,
                               const ClearOptions& options, Ownership& ownership);

}  // namespace flexi::tables
