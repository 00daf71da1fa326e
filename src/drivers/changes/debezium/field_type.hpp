// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::drivers::changes {

using Encoded = std::optional<std::string>;

/// How Debezium writes a column's values.
struct DebeziumType {
  std::string schema;  ///< its members, without "optional" and "field"
  /// From the server's text to JSON. None: the schema cannot hold that value exactly.
  std::function<Encoded(std::string_view)> encode;
  std::string unavailable{};  ///< the JSON for a large value that is unchanged; empty: the type has none
  /// Without the labels of an enum, since a new label would move rows to other Kafka partitions.
  std::string key_schema = schema;

  /// The server's text, which holds any value.
  static DebeziumType text(std::string_view logical_name = {}, std::string_view parameters = {});
};

// The texts are spelled as in PostgreSQL.
Encoded encode_boolean(std::string_view text);
Encoded encode_number(std::string_view text);
Encoded encode_bytes(std::string_view text);
Encoded encode_bits(std::string_view text);
Encoded encode_decimal(std::string_view text, int scale);
Encoded encode_date(std::string_view text);
Encoded encode_timestamp(std::string_view text, std::int64_t per_second);

DebeziumType timestamp_type(bool in_millis);
DebeziumType zoned_timestamp_type(std::size_t digits);
DebeziumType bit_type(std::int32_t length);
/// @param mode WrittenFormat::decimal_mode
/// @param precision 0: it is not declared
DebeziumType decimal_type(std::string_view mode, int precision, int scale);

}  // namespace flexi::drivers::changes
