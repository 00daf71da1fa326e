// SPDX-License-Identifier: Apache-2.0
#pragma once

// The destinations of a sync. Neither kind may be a part of its source.

#include <memory>
#include <string>
#include <vector>

#include "apps/sync/source_parts.hpp"
#include "tables/sync/triggers.hpp"

namespace flexi::apps {

/// If the destination is another schema of the source's database, its tables are no sources.
core::Result<void> leave_out_own_schema(SourceParts& source, const std::string& url);
/// Whether the source and the destination may be one SQLite or DuckDB file.
core::Result<bool> may_share_file(const SourceParts& source, const std::string& to);
/// @param casts for each part
core::Result<std::unique_ptr<tables::TableSink>> open_sync_tables(const std::string& url, const SourceParts& source,
                                                                  const std::vector<std::string>& casts,
                                                                  tables::TriggerMode triggers);

/// Whether the address is a folder without a template, which can hold a folder for each table.
bool is_folder_of_tables(const std::string& url);
/// Whether it is one xlsx file, which gets a sheet for each table.
bool is_workbook_of_tables(const std::string& url);
/// Whether its files have types, unlike CSV and JSON.
bool writes_typed_files(const std::string& url);
core::Result<std::unique_ptr<tables::TableSink>> open_sync_files(const std::string& url, const SourceParts& source,
                                                                 const std::vector<std::string>& casts,
                                                                 const engine::SyncOptions& options);

}  // namespace flexi::apps
