// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "drivers/changes/event_json.hpp"

namespace flexi::drivers::changes {

/// The longest bit string that a schema may declare.
inline constexpr std::int64_t kMaxPaddedBits = 64 << 10;

/// A Kafka Connect schema, which converts values to the forms of our events.
struct ConnectType {
  enum class Kind {
    plain,
    unsupported,
    bytes,
    bits,
    decimal,
    variable_decimal,
    date,
    time,
    timestamp,
    zoned_time,
    zoned_timestamp,
    duration,
    json,
    geometry,
    array,
    map,
    structure
  };

  Kind kind = Kind::plain;
  std::string field{};
  std::string name{};                   ///< the logical type, or else the physical one
  std::int64_t per_second = 0;          ///< of a time that is a count
  std::optional<std::int64_t> size{};   ///< a decimal's scale, or the number of bits
  std::vector<ConnectType> children{};  ///< a structure's fields, or the type of an array's or a map's values

  // For creating tables.
  std::string physical{};      ///< "int32"
  std::int64_t precision = 0;  ///< of a decimal; 0: unknown
  bool is_filled = false;      ///< it is required, or has a default
  std::uint64_t digest = 0;    ///< of a row: differs between schemas

  static ConnectType of(const JsonNode& schema);

  /// @param hint its likely index
  /// @return null if the structure has no such field
  const ConnectType* find(std::string_view field_name, std::size_t hint = 0) const;
  /// @return JSON; none if the value does not have this type
  std::optional<std::string> decode(const JsonNode& value) const;
};

/// The text of a date, time, timestamp or duration. None: the type is no count.
std::optional<std::string> decode_time_count(const ConnectType& type, std::int64_t count);

/// As an element of a PostgreSQL array or hstore: quoted, or NULL.
std::string element_literal(const JsonNode& string);

}  // namespace flexi::drivers::changes
