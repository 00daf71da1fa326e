// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::connectors::postgres {

/// An aggregate over rows of pg_class. A table that was never analysed has only the server's count of live rows.
inline std::string sum_of_estimated_rows() {
  return "coalesce(sum(CASE WHEN reltuples > 0 THEN reltuples::bigint ELSE pg_stat_get_live_tuples(oid) END), 0)"
         "::bigint";
}

}  // namespace flexi::connectors::postgres
