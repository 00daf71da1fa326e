// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/write/mirror_cursor.hpp"
#include "connectors/mongodb/write/operations.hpp"

namespace flexi::connectors::mongodb {

/// Chooses a document for each of the first operations that have a `match`, and stores the choice in the cursor.
/// @return how many operations can be applied now, which is at least one; unavailable if no document matches the first
core::Result<std::size_t> choose_targets(Connection& connection, const Address& address, MirrorCursor& cursor,
                                         std::span<Operation> operations);

}  // namespace flexi::connectors::mongodb
