// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// Alternates between snapshots and the log until the source is stopping.
core::Result<void> follow(Capture& capture);

}  // namespace flexi::connectors::mysql::changes
