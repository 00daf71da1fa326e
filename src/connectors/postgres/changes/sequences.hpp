// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/changes/capture.hpp"
#include "rows/schema.hpp"

namespace flexi::connectors::postgres {

/// The sequences that the tables use, and unowned ones that a pattern includes. Within a transaction whose search_path
/// is empty.
/// @return objects of the kinds `schema`, `sequence` (its options), `value` (named by an SQL expression; the arguments
/// of setval) and `unreadable`
core::Result<std::vector<rows::NativeObject>> read_sequences(Capture& capture);

/// Adds the object of kExistingTablesKind, unless it would make the event large.
core::Result<void> add_existing_tables(Capture& capture, rows::Schema& settled);

}  // namespace flexi::connectors::postgres
