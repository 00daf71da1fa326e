// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types of the columns that `create=yes` makes.
//
// Format: CatalogEntry::inferred has InferredType::str(), followed by "; padded" for InferredColumn::is_padded.

#include <string>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/session.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::sqlite {

/// As in tables::TableStore.
core::Result<tables::TableDefinition> describe_target(Session& session, const std::string& name);
core::Result<void> alter_target(Session& session, const std::string& name, const tables::Alteration& alteration,
                                const WriteOptions& options);

}  // namespace flexi::connectors::sqlite
