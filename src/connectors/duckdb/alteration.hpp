// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "connectors/duckdb/session.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::duckdb {

/// As tables::TableStore::alter(), within the caller's transaction.
core::Result<void> alter_table(Session& session, const std::string& name, const tables::Alteration& alteration);

}  // namespace flexi::connectors::duckdb
