// SPDX-License-Identifier: Apache-2.0
#pragma once

// Stores rows and changes in order and once, in any TableStore.
//
// A failed statement may have had effects, so its transaction is rolled back, and shortened until the record at fault
// is its first. writer_position.hpp has the recovery.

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
