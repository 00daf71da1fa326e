// SPDX-License-Identifier: Apache-2.0
#pragma once

struct sqlite3;

namespace flexi::expressions {

/// Replaces json_each(), json_tree(), NOCASE and RTRIM with versions for packed values. BINARY cannot be replaced, so
/// its version is `_packed`.
void define_packed_tables(sqlite3* db);

}  // namespace flexi::expressions
