// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mirror keeps what its source drops. Such parts can change the results of the application's queries: a column, which
// `SELECT *` and the table's row type include, a child table, whose rows its parent shows, and a table whose name
// another relation has taken.

#include "connectors/postgres/schema/object_writer.hpp"

namespace flexi::connectors::postgres {

/// Whether it is a column of a selected table that came from the source, and that the source has dropped.
bool is_kept_column(const SchemaPair& pair, const SchemaObject& present);
/// Whether it is a table that came from the source, and that the source has dropped.
bool is_kept_table(const SchemaPair& pair, const SchemaObject& present);
/// Whether it is in the search path, and the source has a relation of that name in another schema.
bool may_hide_relation(const SchemaPair& pair, const SchemaObject& kept_table);
/// The selected tables that it inherits from, if it is a table that the source lacks.
ObjectList parents_of_extra_child(const SchemaPair& pair, const SchemaObject& present);

/// Is quick. False: drop_kept_columns() has nothing to do.
core::Result<bool> may_have_kept_columns(SchemaSession& session);

// What these cannot remove stays, and a review finds it.

/// Also drops the source's objects that use them, until the writer creates those again.
core::Result<void> drop_kept_columns(SchemaPair& pair, ObjectWriter& writer);
/// The tables keep their rows.
core::Result<void> detach_kept_children(SchemaPair& pair);

}  // namespace flexi::connectors::postgres
