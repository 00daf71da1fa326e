// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::mysql {

/// For each table of one database, whether the server refuses to select this column. Its catalog hides such columns.
core::Result<std::vector<bool>> find_denied_column(std::span<const drivers::Endpoint> tables,
                                                   const std::string& column);

}  // namespace flexi::connectors::mysql
