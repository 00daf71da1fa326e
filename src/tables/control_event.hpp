// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a change source tells a mirror with `create=yes`, in order with its change events.
//
// Invariant: the definition is the entry's schema, not part of its value, so only our own sources can make a
// destination run SQL. Invariant: steps, `when` and `shape` pass these events unchanged, and no other kind of
// destination gets them.
// Format of the value: {"control":KIND,"table":NAME}.

#include <string>

#include "core/flow_fwd.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

struct ControlEvent {
  enum class Kind {
    /// Create or migrate the table, and clear it: all its rows follow. A snapshot that resumes does not repeat this.
    snapshot,
    alter,  ///< the definition has changed and the rows have not; later events have the new columns
    /// All tables are as they were at one moment, so indexes and constraints hold. It names no table; its objects are
    /// the sequences.
    settled,
  };
  Kind kind = Kind::snapshot;
  Schema definition{};

  /// Add it with {.schema = definition.str(), .is_control = true}.
  std::string value() const;
  /// Requires `outgoing.is_control`.
  static core::Result<ControlEvent> of(const core::Outgoing& outgoing);
};

}  // namespace flexi::tables
