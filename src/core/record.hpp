// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.hpp"
#include "core/request.hpp"

namespace flexi::core {

/// The type that a header had at its source. The value is always its text form ("17", "true"), so systems without types
/// ignore this. `opaque`: bytes whose name has no meaning for the destination, although it equals that of a property.
/// The numbers are stored.
enum class HeaderType : std::uint8_t {
  bytes = 0,
  integer = 1,
  boolean = 2,
  real = 3,
  timestamp = 4,
  json = 5,
  opaque = 6
};

struct Header {
  std::string_view name;
  std::optional<std::string_view> value{};
  HeaderType type = HeaderType::bytes;
  friend bool operator==(const Header&, const Header&) = default;
};

/// Adds a header to a buffer that Headers can view. Format: name, 2 × type + (1 unless null), value unless null.
inline void append_header(std::string& buffer, const Header& header) {
  append_sized(buffer, header.name);
  append_varint(buffer, 2 * static_cast<unsigned>(header.type) + (header.value ? 1 : 0));
  if (header.value) append_sized(buffer, *header.value);
}

/// A view of ordered headers. Names may repeat.
struct Headers {
  class Iterator {
   public:
    explicit Iterator(std::string_view encoded) : reader_(encoded) { ++*this; }
    const Header& operator*() const { return current_; }
    bool operator==(std::default_sentinel_t) const { return reader_.failed(); }
    Iterator& operator++() {
      current_.name = reader_.sized();
      const auto tag = reader_.varint();
      current_.type = static_cast<HeaderType>(tag / 2);
      current_.value = tag % 2 ? std::optional(reader_.sized()) : std::nullopt;
      return *this;
    }

   private:
    ByteReader reader_;
    Header current_;
  };

  std::string_view encoded{};  ///< written by append_header()

  Iterator begin() const { return Iterator(encoded); }
  std::default_sentinel_t end() const { return {}; }
  bool empty() const { return encoded.empty(); }
  /// The value of the first header with exactly this name.
  std::optional<std::string_view> find(std::string_view name) const {
    for (const auto& header : *this)
      if (header.name == name) return header.value;
    return std::nullopt;
  }
  friend bool operator==(const Headers&, const Headers&) = default;
};

/// Where in a file a record was read, for error messages.
struct Location {
  std::string_view file{};  ///< empty: the source reads only one
  std::uint64_t line = 0;   ///< 0: there is no location
};

/// One message of a flow. It owns nothing: all fields view a batch or a connector's buffer.
struct Record {
  std::optional<std::string_view> value{};  ///< null: a tombstone
  std::optional<std::string_view> key{};  ///< records with the same non-empty key keep their order at every destination
  std::string_view content_type{};        ///< empty: not stated
  Headers headers{};
  Timestamp event_time{};  ///< zero: the source has none

  /// For systems that do not distinguish null from empty.
  std::string_view value_bytes() const { return value.value_or(std::string_view()); }
  std::string_view key_bytes() const { return key.value_or(std::string_view()); }
  friend bool operator==(const Record&, const Record&) = default;
};

}  // namespace flexi::core
