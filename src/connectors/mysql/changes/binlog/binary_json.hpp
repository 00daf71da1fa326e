// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::connectors::mysql::binlog {

/// Converts MySQL's binary JSON to exactly the text that the server prints.
/// @return false: it is damaged
bool append_binary_json(std::string& out, std::string_view stored);

}  // namespace flexi::connectors::mysql::binlog
