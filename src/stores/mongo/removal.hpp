// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/timestamp.hpp"
#include "runtime/retention_guard.hpp"
#include "stores/mongo/server.hpp"

namespace flexi::stores::mongo {

/// What would go if all log entries from before `oldest` were removed now, whoever wrote them. Where they are too many
/// to be counted in time, it says all.
core::Result<runtime::Removal> removal_before(Session& session, const MongoOptions& options, core::Timestamp oldest);

}  // namespace flexi::stores::mongo
