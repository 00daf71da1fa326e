// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mirror leaves out the tables of extensions. Some hold the user's rows, such as `cron.job`, and the extension marks
// them for pg_dump with pg_extension_config_dump().
//
// Invariant: rows go only into a table that has none of the user's, and only after the seal, because they may start
//   jobs.

#include "connectors/postgres/schema/schema_move.hpp"
#include "connectors/postgres/schema/session.hpp"

namespace flexi::connectors::postgres {

enum class ExtensionRows {
  compare,   ///< rows that are missing are a finding
  forecast,  ///< only if the role may not insert them
  trial,     ///< only if the table refuses them
  copy       ///< likewise, but they stay, and sequences are set
};

/// Within the destination's transaction.
core::Result<tables::Findings> move_extension_rows(const SchemaMoveOptions& options, SchemaSession& destination,
                                                   ExtensionRows mode);

}  // namespace flexi::connectors::postgres
