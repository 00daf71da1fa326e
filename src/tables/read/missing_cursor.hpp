// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/diagnostics.hpp"

namespace flexi::tables {

/// For a table source that was given no cursor, and has no default one.
inline core::Diagnostic lacks_cursor() {
  return {
      "table-read-once"_code, "it has no integer column \"id\", so it is read only once",
      "for a fresh export at each run, add --replace; to follow it, add ?cursor= with an integer, timestamp or date "
      "column; to accept this, add ?cursor=none"};
}

}  // namespace flexi::tables
