// SPDX-License-Identifier: Apache-2.0
#pragma once

// The foreign keys of the tables that one transaction replaces or merges.

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "core/diagnostics.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::tables {

/// A cycle is broken at its first table.
std::vector<std::size_t> parents_first(std::size_t count, const std::vector<Reference>& references);

using IsSuspended = std::function<bool(const Reference&)>;
/// Before any row changes.
core::Result<void> suspend_references(ReplacingStore& store, std::span<const Reference> references,
                                      const IsSuspended& is_suspended);
/// Also checks those that the database has not checked.
core::Result<void> restore_references(ReplacingStore& store, std::span<const Reference> references,
                                      const IsSuspended& is_suspended, const core::Diagnostics& diagnostics);

}  // namespace flexi::tables
