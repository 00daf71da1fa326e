// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/read/capture.hpp"

namespace flexi::connectors::mongodb {

inline constexpr const char* kResetAdvice =
    "To begin again with a snapshot, empty any mirror that lacks create=yes, "
    "and run `flexiconnect sources reset LABEL`, or add `--restart`";

/// A server that was restored from its files accepts the resume tokens of the history that it has lost. So this looks
/// for the last event that was read and, if the user may read the oplog, for an entry from after the last snapshot.
/// @return invalid_argument if one is missing although the oplog reaches back to it
core::Result<void> check_history(Capture& capture);

}  // namespace flexi::connectors::mongodb
