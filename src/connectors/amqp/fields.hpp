// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources. Converts between AMQP field values and typed headers.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "core/record.hpp"
#include "drivers/amqp/wire.hpp"

namespace flexi::connectors::amqp {

inline constexpr std::size_t kMaxShortString = 255;

/// None unless all of `text` is a number in the range of T.
template <class T>
std::optional<T> parse_number(std::string_view text) {
  T number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

/// Tables and arrays become JSON, and decimals become reals. The result views `entry` and `buffer`.
core::Header header_of(const amqp_table_entry_t& entry, std::string& buffer);

/// Whether all its strings and names are UTF-8, which JSON requires.
bool has_only_utf8(const amqp_field_value_t& field);

/// A value that does not fit its type is sent as a string. The result views `header` and `pool`.
amqp_field_value_t field_of(const core::Header& header, drivers::amqp::Pool& pool);

}  // namespace flexi::connectors::amqp
