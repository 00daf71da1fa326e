// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests to a hook that have one delivery id and different stored query fields are different messages.
//
// Format: such a message's id is the delivery id + "-q" + a digest in 16 hexadecimal digits. So that the delivery id
// finds its receipt, the
//   journal has a further key, the alias, whose KeyRow::digest is that digest. An alias ends in " q", which no id does.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/message_id.hpp"

namespace flexi::drivers::wire {

struct QueryId {
  static constexpr std::string_view kMarker = "-q";
  static constexpr std::size_t kDigits = 16, kSuffixBytes = kMarker.size() + kDigits,
                               kMaxPrefixBytes = core::MessageId::kMaxBytes - kSuffixBytes;

  std::string_view delivery_id;
  std::uint64_t digest = 0;

  std::string str() const {
    auto text = std::string(delivery_id.substr(0, kMaxPrefixBytes)).append(kMarker);
    for (auto i = kDigits; i-- > 0;) text += "0123456789abcdef"[digest >> (4 * i) & 15];
    return text;
  }

  static std::optional<QueryId> parse(std::string_view id) {
    if (id.size() <= kSuffixBytes || !id.substr(id.size() - kSuffixBytes).starts_with(kMarker)) return std::nullopt;
    QueryId parsed{.delivery_id = id.substr(0, id.size() - kSuffixBytes)};
    const auto* end = id.data() + id.size();
    return std::from_chars(end - kDigits, end, parsed.digest, 16).ptr == end ? std::optional(parsed) : std::nullopt;
  }

  static std::string alias_of(std::string_view id) { return std::string(id.substr(0, kMaxPrefixBytes)) + " q"; }
};

}  // namespace flexi::drivers::wire
