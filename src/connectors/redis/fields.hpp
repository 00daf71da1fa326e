// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "connectors/driver_names.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::redis {

using Field = std::pair<std::string_view, std::string_view>;

/// A message as the fields of an entry: the bytes in `body`, then `key` and `type` where there are such, then a field for each header. A header
/// with one of these names stands behind them: only the first of a name is more than a header.
std::vector<Field> fields_of(const Content& content, std::string_view body);
/// What others have written, too. An entry without `body` is a message of its own: a JSON object with all its fields.
Content content_of(std::span<const Field> fields, std::string_view body);

/// The key beside the stream that is there when the stream has the message, "flexiconnect:{orders}:import:0193…": on the same node of a cluster.
/// Callers may use one id for messages of several actions.
/// @param action with or without the destination that follows an '@'
std::string known_key(std::string_view stream, std::string_view action, std::string_view id);

}  // namespace flexi::connectors::redis
