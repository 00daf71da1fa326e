// SPDX-License-Identifier: Apache-2.0
#pragma once

// Completes the addresses of databases.

#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Empty: it names none.
std::string table_in_address(const drivers::Endpoint& database);
/// The table that is named after a file.
std::string table_of_file(const std::string& path);
/// Likewise, but the files that `sync` has written all have one name, so their folders name the tables.
std::vector<std::string> table_of_each_file(const std::vector<std::string>& paths);

bool is_database(const std::string& url);
/// Whether it is a database, and names neither a table nor a query, and carries no changes.
bool lacks_table(const std::string& url);

core::Result<std::string> with_replaced_option(const std::string& url, const std::string& name,
                                               const std::string& value);
// Both refuse an address that already has another value.
core::Result<std::string> with_option(const std::string& url, const std::string& name, const std::string& value);
core::Result<std::string> with_table(const std::string& url, const std::string& table);
/// Likewise, but it replaces `schema=public`, which the addresses of some frameworks always have.
core::Result<std::string> with_schema(const std::string& url, const std::string& schema);

/// Writes the action's `query`, `table`, `create` and `upsert` into its addresses. Repeating it changes nothing.
core::Result<void> apply_table_options(services::broker::CustomActionOptions& action);

/// A part of a source, and the table that is named after it.
struct SourceTable {
  std::string url, table;
};
/// One for each file, or for the source's own table. Empty: the source has no such name.
core::Result<std::vector<SourceTable>> tables_of_source(const std::string& url);
/// Whether it is a folder or a pattern.
bool reads_several_files(const std::string& url);

}  // namespace flexi::apps
