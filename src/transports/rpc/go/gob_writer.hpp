// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bitset>
#include <cstdint>
#include <string>
#include <string_view>

#include "transports/rpc/go/gob_types.hpp"
#include "transports/rpc/go/messages.hpp"

namespace flexi::transports::rpc::go {

/// Writes our messages to one stream; each type is defined before its first value.
/// Source: package encoding/gob, "Encoding Details"
class GobWriter {
 public:
  template <class Message>
  void write(std::string& out, const Message& message) {
    write_as<Message>(out, message);
  }
  template <class Members>
  void write_as(std::string& out, const auto& message) {
    if (!defined_.test(Members::kId - gob::kFirstUserType)) {
      defined_.set(Members::kId - gob::kFirstUserType);
      begin(out, -Members::kId);
      begin_definition(Members::kId, Members::kName, Members::members().size());
      for (auto& member : Members::members()) add_definition(member.name, type_of(member.at.index()));
      end_definition();
    }
    begin(out, Members::kId);
    std::int64_t number = 0, last = 0;
    for (auto& member : Members::members()) {
      ++number;
      if (std::visit([&](auto at) { return field(number - last, message.*at); }, member.at)) last = number;
    }
    put_uint(0);
    finish();
  }
  /// A value that is a text and no struct.
  void write(std::string& out, std::string_view text);

 private:
  static std::int64_t type_of(std::size_t member) {
    constexpr std::int64_t kTypes[] = {gob::kString, gob::kUint, gob::kInt, gob::kBool, gob::kString};
    return kTypes[member];
  }
  void put_uint(std::uint64_t value);
  void put_int(std::int64_t value) {
    put_uint(value < 0 ? ~static_cast<std::uint64_t>(value) << 1 | 1 : static_cast<std::uint64_t>(value) << 1);
  }
  void put_text(std::string_view text);
  /// @return whether it is sent: a zero value is not
  bool field(std::int64_t delta, std::string_view text);
  bool field(std::int64_t delta, std::uint64_t number);
  bool field(std::int64_t delta, std::int64_t number);
  bool field(std::int64_t delta, bool flag) { return field(delta, static_cast<std::uint64_t>(flag)); }

  /// A message, whose length is known, and written in front of it, by finish().
  void begin(std::string& out, std::int64_t id);
  void begin_definition(std::int64_t id, std::string_view name, std::size_t fields);
  void add_definition(std::string_view name, std::int64_t type);
  void end_definition();
  void finish();

  std::string* out_ = nullptr;  ///< while a message is written
  std::size_t begin_ = 0;       ///< where it begins
  std::bitset<16> defined_;
};

}  // namespace flexi::transports::rpc::go
