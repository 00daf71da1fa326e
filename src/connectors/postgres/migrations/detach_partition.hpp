// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/migrations/table_registry.hpp"

namespace flexi::connectors::postgres {

/// Also registers it with the columns and objects that it has from `root`. If the source sends it as a table later,
/// these are migrated like any others.
core::Result<void> detach_partition(DdlSession& session, TableRegistry& registry, const MirroredTable& root,
                                    const std::string& name, std::string_view action);

}  // namespace flexi::connectors::postgres
