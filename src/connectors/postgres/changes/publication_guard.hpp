// SPDX-License-Identifier: Apache-2.0
#pragma once

// PostgreSQL refuses UPDATE and DELETE on a published table whose replica identity is missing or not published, and a
// migration can cause that at any time. The application's writes take priority over the capture: such a table leaves
// the publication, and later gets a new snapshot.

#include <thread>

#include "connectors/postgres/changes/catalog.hpp"

namespace flexi::connectors::postgres {

/// Makes a publication that the role owns harmless: it publishes stored generated columns, and loses the tables that
/// have become unpublishable.
core::Result<void> repair_publication(Catalog& catalog, const std::string& publication);

/// @return the statement that a publication needs because a replica identity of these tables has a stored generated
/// column; empty: none
core::Result<std::string> generated_columns_statement(Catalog& catalog, const std::string& publication,
                                                      std::span<const CapturedTable> tables);

/// Calls repair_publication() every second until the thread is destroyed. The source's own thread may be blocked by a
/// snapshot or by back-pressure.
std::jthread guard_publication(TableAddress address, std::string publication);

}  // namespace flexi::connectors::postgres
