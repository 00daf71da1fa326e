// SPDX-License-Identifier: Apache-2.0
// Only for sources that link SQLite themselves.
#pragma once

#include <sqlite3.h>

namespace flexi::drivers::sqlite {

/// Must precede the first connection of the process. Counting memory would take one global mutex in every allocation.
inline void configure_library() {
  [[maybe_unused]] static const int configured = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
}

}  // namespace flexi::drivers::sqlite
