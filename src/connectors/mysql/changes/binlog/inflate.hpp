// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::connectors::mysql::binlog {

/// MariaDB's compressed events and columns: a byte of flags, the original length, and deflate data.
/// @return false: it is damaged
bool append_inflated(std::string& out, std::string_view compressed);

}  // namespace flexi::connectors::mysql::binlog
