// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mysql/changes/binlog/statement.hpp"
#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// Follows a statement that creates, alters, truncates or drops tables, or grants access to them. It pushes nothing.
core::Result<void> follow_schema_change(Capture& capture, binlog::Statement statement, const binlog::Gtid& transaction);

}  // namespace flexi::connectors::mysql::changes
