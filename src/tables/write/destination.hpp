// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores rows and changes in order and once, in any TableStore.
//
// Invariant: the writer's row of `flexiconnect_cursors` is updated in the transaction of its records, and never passes
// a rejected record whose outcome is not committed.
//
// Format: that row has the name Delivery::writer and a WriterCursor. The row "WRITER/fence" has a cluster's token as
// its offset.
//
// Recovery: after a crash or an unknown outcome, the records that the row covers are not written again.

#include <memory>
#include <string>

#include "core/destination.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// @param name begins its errors
std::unique_ptr<core::Destination> make_table_destination(std::string name, WriteOptions options,
                                                          std::unique_ptr<TableStore> store);

}  // namespace flexi::tables
