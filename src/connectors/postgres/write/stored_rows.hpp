// SPDX-License-Identifier: Apache-2.0
#pragma once

// Staging and comparing a row costs the server three times as much as sending it. So this reads the table in COPY's
// binary format. It keeps no writer out, and finds out at the end whether there has been one.

#include <memory>
#include <string>

#include "connectors/postgres/write/merge_dialect.hpp"

namespace flexi::connectors::postgres {

/// As MergeDialect::open_stored_rows().
std::unique_ptr<tables::StoredRows> make_stored_rows(const MergeParts& parts, const std::string& table,
                                                     const tables::Staging& staging, const tables::SyncSurvey& survey);

}  // namespace flexi::connectors::postgres
