// SPDX-License-Identifier: Apache-2.0
#pragma once

struct sqlite3;

namespace flexi::expressions {

class Document;

/// Replaces json_each(), json_tree(), NOCASE and RTRIM with versions for packed values. BINARY cannot be replaced, so
/// its version is `_bytes`. `_packed` is the order of sort_packed().
/// @param document outlives the connection, and points to the current record whenever a statement runs
void define_packed_tables(sqlite3* db, Document*& document);

}  // namespace flexi::expressions
