// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace flexi::connectors::postgres {

/// tables::Database::identity(). A restored copy has the same system identifier, but not the same start time.
inline constexpr const char* kSelectIdentity =
    "SELECT concat_ws(' ', 'postgresql', round(extract(epoch FROM pg_postmaster_start_time())::numeric, 6), "
    "current_setting('port'), current_database())";

}  // namespace flexi::connectors::postgres
