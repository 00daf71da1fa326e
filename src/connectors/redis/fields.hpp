// SPDX-License-Identifier: Apache-2.0
#pragma once

// A record as a stream entry: the value field, then `key` and `type` if present, then one field per header.
// Only the first field with each of these three names is special, so headers may use the same names.

#include <span>
#include <string>
#include <string_view>

#include "connectors/redis/resp.hpp"
#include "core/record.hpp"

namespace flexi::connectors::redis {

/// Appends the record's value, and the names and values of the other fields, as words of a command.
/// @return the number of words
std::size_t append_fields(std::string& out, const core::Record& record);

/// An entry without `value_field` becomes a JSON object of all its fields.
/// @param fields names and values, alternating
/// @return a view of `fields` and `buffer`
core::Record record_of(std::span<const Token> fields, std::string_view value_field, std::string& buffer);

}  // namespace flexi::connectors::redis
