// SPDX-License-Identifier: Apache-2.0
// The checkpoint of a source whose partitions are divided among the parts of a flow (pipeline/cluster/parts.hpp). The
// pipeline writes the first one. A source that is given one reads only that part's partitions, whose numbers are its
// Origin::partition. It pushes the offsets at which it starts before it adds a record, and new ones with every batch.
//
// Format: kPrefix, and then varints: index, count, has_begun, and for each partition its Key, offset and LastRecord
// (zeros if it has none).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.hpp"

namespace flexi::core {

struct PartCheckpoint {
  static constexpr std::string_view kPrefix{"\0part1", 6};

  struct Key {
    std::uint32_t scope = 0;  ///< a hash of the server, topic and group, because a source's address may change
    std::int32_t partition = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  /// Tells a partition from one that was recreated.
  struct LastRecord {
    std::int64_t end = 0;  ///< its offset plus one
    std::uint32_t checksum = 0;
    friend bool operator==(const LastRecord&, const LastRecord&) = default;
  };

  std::size_t index = 0, count = 1;
  bool has_begun = false;                    ///< a partition without an offset is new, so it is read from its start
  std::map<Key, std::int64_t> offsets{};     ///< of the next record
  std::map<Key, LastRecord> last_records{};  ///< stored only for the keys of `offsets`

  bool owns(std::int32_t partition) const { return static_cast<std::size_t>(partition) % count == index; }

  std::string encode() const {
    std::string out(kPrefix);
    append_varint(out, index);
    append_varint(out, count);
    append_varint(out, has_begun);
    for (const auto& [key, offset] : offsets) {
      append_varint(out, key.scope);
      append_varint(out, static_cast<std::uint64_t>(key.partition));
      append_varint(out, static_cast<std::uint64_t>(offset));
      const auto last = last_records.contains(key) ? last_records.at(key) : LastRecord();
      append_varint(out, static_cast<std::uint64_t>(last.end));
      append_varint(out, last.checksum);
    }
    return out;
  }

  /// @return none for any other checkpoint
  static std::optional<PartCheckpoint> decode(std::string_view bytes) {
    if (!bytes.starts_with(kPrefix)) return std::nullopt;
    ByteReader in(bytes.substr(kPrefix.size()));
    PartCheckpoint part{.index = in.varint(), .count = in.varint(), .has_begun = in.varint() != 0};
    while (in.remaining() > 0) {
      const Key key{static_cast<std::uint32_t>(in.varint()), static_cast<std::int32_t>(in.varint())};
      part.offsets[key] = static_cast<std::int64_t>(in.varint());
      const LastRecord last{static_cast<std::int64_t>(in.varint()), static_cast<std::uint32_t>(in.varint())};
      if (last.end > 0) part.last_records[key] = last;
    }
    if (in.failed() || part.index >= part.count) return std::nullopt;
    return part;
  }
};

}  // namespace flexi::core
