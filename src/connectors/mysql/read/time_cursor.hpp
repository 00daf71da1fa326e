// SPDX-License-Identifier: Apache-2.0
#pragma once

// Polls rows by a time column. The horizon of tables::read_by_time() is the start of the oldest transaction that
// writes, less the lag.

#include <string>

#include "connectors/mysql/read/scanner.hpp"

namespace flexi::connectors::mysql {

core::Result<void> follow_time_cursor(Scanner& scanner, const std::string& column, core::Intake& intake);

}  // namespace flexi::connectors::mysql
