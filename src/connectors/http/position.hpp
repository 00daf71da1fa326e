// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::connectors::http {

/// Where a list gets its new items. A `scroll` has one token for all pages, so it can only be read as a whole.
enum class Order : std::uint8_t { unknown, oldest_first, newest_first, scroll };

/// The checkpoint: base64 of the version 1 and these fields in order, as in core/bytes.hpp. A list begins with its
/// length. The fields from `order` on are left out while they have their defaults.
struct Position {
  std::string page{};       ///< the cursor, number or target of the page to read; empty: the first
  std::string parameter{};  ///< Options::parameter(), which gives `page` its meaning
  std::string etag{};       ///< of that page, if a poll both starts and ends there

  std::uint64_t pages_before = 0;
  std::uint64_t sequence = 0;                 ///< of the last record
  std::uint64_t taken = 0, taken_digest = 0;  ///< the records at the start of this page that have been read
  std::uint64_t previous_digest = 0;          ///< Page::digest of the page before
  std::uint64_t looping_next = 0;             ///< the digest of a cursor that leads back to an earlier page
  std::uint64_t unmodified_polls = 0;         ///< in a row
  bool finished = false;                      ///< it was read once, to its end

  /// Digests of the records that are skipped if they come again, once for each entry.
  std::vector<std::uint64_t> known{};
  /// Those of the earlier pages of this poll, if it reads all pages. They are the next poll's `known`.
  std::vector<std::uint64_t> seen{};

  Order order = Order::unknown;
  bool is_in_pass = false;  ///< reading began at the first page, and has not reached its end
  /// Digests of the list's first records, in its order: as of the last pass, and of the pages before this one.
  std::vector<std::uint64_t> front{}, next_front{};
  std::uint64_t download_digest = 0;  ///< of a partly read Download, whose position is `taken`

  /// @param digest of the page that it leaves
  void move_to(const std::string& next, std::uint64_t digest);
  std::string str() const;
  static core::Result<Position> parse(std::string_view checkpoint);
};

std::string describe_checkpoint(const std::string& checkpoint);

}  // namespace flexi::connectors::http
