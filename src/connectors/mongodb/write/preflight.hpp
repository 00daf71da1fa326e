// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the changes that a standalone server has no reason to refuse, from the user's privileges, the collections'
// options and indexes, and the documents. Every rule is an allow-list, so anything unknown may be refused.
// The result holds until another client alters a collection or takes a unique key.

#include <set>
#include <span>
#include <string>
#include <vector>

#include "connectors/mongodb/write/command_pipeline.hpp"
#include "connectors/mongodb/write/operations.hpp"

namespace flexi::connectors::mongodb {

/// Takes a round trip, and another for unique indexes. It writes nothing.
/// @param unvalidated the collections whose validators are bypassed
/// @return for each operation, whether it is safe. The collection of a safe operation also accepts deletes
core::Result<std::vector<bool>> preflight(CommandPipeline& pipeline, const std::string& database,
                                          const std::set<std::string>& unvalidated,
                                          std::span<const Operation> operations);

}  // namespace flexi::connectors::mongodb
