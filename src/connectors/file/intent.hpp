// SPDX-License-Identifier: Apache-2.0
#pragma once

// An intent describes one batch of an output file. It is appended to the file's journal (journal.hpp) before the batch
// is written.
//
// Format: one line of text per intent.
//   version 2  "v2 " and the base64 of these varints and sized strings (core/bytes.hpp): file, begin, bytes, checksum,
//              writer, scope, first_offset, last_offset, accepted_until, preamble, ids (8 bytes each, little-endian),
//              and per block: checksum, records, bytes, last_offset
//   version 1  "FILE BEGIN BYTES CRC32 SCOPE.ID SCOPE.ID …", which is only read
//
// Recovery: the kernel interrupts a write only at a page boundary, so an intent has a checksum for each 4 KiB block of
// the file that the batch completes. These prove which part of an interrupted batch is there. A cut elsewhere is proved
// by comparing the file with the records that are being delivered again. Bytes that neither proves belong to somebody
// else.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/file/content_hash.hpp"

namespace flexi::connectors::file {

/// The complete records at the start of a batch.
struct Prefix {
  std::size_t records = 0, bytes = 0;
  std::uint64_t last_offset = 0;
};

struct Intent {
  struct Block {
    std::uint32_t checksum = 0;
    Prefix complete{};  ///< the records that end in this block or before it
  };

  int version = 2;
  std::uint64_t file = 0;  ///< fingerprint of identity_of(), which survives rotation
  std::int64_t begin = 0;
  std::size_t bytes = 0;
  std::uint64_t checksum = 0;
  std::uint64_t writer = 0;  ///< fingerprint of Delivery::writer; 0: none
  std::uint32_t scope = 0;   ///< CRC-32 of Delivery::label
  std::uint64_t first_offset = 0, last_offset = 0;
  std::int64_t accepted_until = 0;   ///< the latest Outgoing::accepted_at, in Unix microseconds
  std::string preamble{};            ///< written before the first record: a missing line end, or a CSV header
  std::vector<std::uint64_t> ids{};  ///< fingerprint(id, scope) of each record, in order
  std::vector<Block> blocks{};

  std::int64_t end() const { return begin + static_cast<std::int64_t>(bytes); }
  /// Computes the size and the checksums.
  /// @param ends one per record
  void seal(std::string_view text, std::span<const Prefix> ends);
  bool matches(std::string_view text) const;
  /// The line, with its line end.
  std::string encode() const;
  static std::optional<Intent> decode(std::string_view line);
};

/// Encodes the record with this fingerprint into `line` and returns its offset, if it is among those being delivered.
using Redelivered = std::function<std::optional<std::uint64_t>(std::uint64_t id, std::string& line)>;

struct Remains {
  Prefix complete{};
  bool torn = false;  ///< the rest of the file is provably part of the batch, and may be truncated
};
/// Finds out what is left of an interrupted batch.
/// @param found the file's bytes from Intent::begin, at most Intent::bytes
Remains examine(const Intent& intent, std::string_view found, const Redelivered& redelivered);

}  // namespace flexi::connectors::file
