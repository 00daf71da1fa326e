// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/duckdb/catalog.hpp"

namespace flexi::connectors::duckdb {

/// The session and the counts outlive it.
std::unique_ptr<tables::TargetTable> make_target_table(Session& session, Table table, bool may_round,
                                                       tables::TableStore::Counts& counts);

}  // namespace flexi::connectors::duckdb
