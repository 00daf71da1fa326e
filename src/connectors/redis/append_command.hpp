// SPDX-License-Identifier: Apache-2.0
#pragma once

// The script call that adds records to a stream once.
//
// Invariants
//   - Entries and the keys that describe them are written by one script, so a crash leaves both or neither.
//   - Redis does not roll a failed script back. The script therefore tries each command that an ACL could deny before
//   it adds an entry.
//   - A record is skipped only if its id is found. Offsets would not do: a data folder that is rolled back reuses them.
//
// Keys, all in the stream's cluster slot. PREFIX is "flexiconnect:{stream}:action".
//   PREFIX@cursor:WRITER  An id list of the writer's last batch. It outlives `remember`, and so covers a crash followed
//                         by a long outage.
//   PREFIX@ids:N          An id list of the ids whose position divided by 2^14 is N. These blocks also cover other
//                         writers: a restore, a new data folder, another member of a source's group.
//   PREFIX@fence:WRITER   In a cluster, the highest fencing token. A script with a lower one fails before it changes
//                         anything.
//   PREFIX:ID             An empty string for each Outgoing::by_id record.
//
// An id list is an 8-byte owner, then an 8-byte fingerprint per id (XXH3-64, little-endian). The owner is the random
// token of the pass that wrote the whole list, or "multiple". A pass never sends an id twice, so it does not search its
// own lists. Each stream has its own pass. The outputs of one input share a position, so a block may hold more than
// 2^14 ids.

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "core/destination.hpp"

namespace flexi::connectors::redis {

/// PREFIX as above. Callers may use the same id in several actions.
std::string key_prefix(std::string_view stream, std::string_view action);

class AppendCommand {
 public:
  struct Options {
    std::string stream, value_field;
    std::chrono::milliseconds remember{};
    std::int64_t max_length = 0;  ///< 0: the stream is not trimmed
  };

  explicit AppendCommand(Options options) : options_(std::move(options)) {}

  /// Call it for every new connection. A pass also ends when the offsets go back.
  void begin_pass();
  void set_fence(std::uint64_t token) { fence_ = std::to_string(token); }
  void set_max_value_bytes(std::size_t bytes) { max_value_bytes_ = bytes; }
  /// Appends one command for the first of `records` to `out`, and rejects those that cannot be an entry.
  /// They all have the same Outgoing::target.
  /// @return the records that it covers, at least one
  std::span<core::Outgoing> encode(std::string& out, const core::Delivery& delivery, std::span<core::Outgoing> records);

 private:
  /// Consecutive records that the script treats alike. Keys are indexes into KEYS, or 0.
  struct Run {
    std::size_t block_key = 0, id_key = 0, words_per_record = 0;
    friend bool operator==(const Run&, const Run&) = default;
  };

  /// The ids of one command that share a block.
  struct Block {
    std::size_t key = 0;
    std::uint64_t lowest = UINT64_MAX, highest = 0;
    std::vector<std::uint64_t> at_lowest{}, at_highest{};  ///< fingerprints
  };

  /// The highest position that a pass has sent in a block.
  struct Newest {
    std::uint64_t position = 0;
    std::unordered_set<std::uint64_t> fingerprints{};
  };

  struct Pass {
    std::string token{};
    std::uint64_t next_offset = 0;
    std::map<std::uint64_t, Newest> newest{};  ///< by block
  };

  bool may_repeat_ids(const Pass& pass) const;
  /// Adds the current command to the stream's pass, or begins another.
  /// @return its token
  std::string_view join_pass(std::string_view stream, std::span<const core::Outgoing> records);
  void add(core::Outgoing& outgoing, bool has_writer);
  std::size_t add_key(std::string_view separator, std::string_view name);
  std::size_t block_key(std::string_view id, std::uint64_t fingerprint);
  void close_run();

  const Options options_;
  std::string fence_;
  std::map<std::string, Pass> passes_;  ///< by stream
  std::size_t tracked_ids_ = 0;         ///< at least as many as `passes_` holds
  std::string prefix_, key_;
  std::string keys_, fields_;        ///< encoded words
  std::string runs_, fingerprints_;  ///< packed 8-byte numbers
  std::size_t key_count_ = 0, field_words_ = 0;
  std::map<std::uint64_t, Block> blocks_;
  Run run_;
  std::size_t run_length_ = 0;
  std::size_t max_value_bytes_ = SIZE_MAX;
};

}  // namespace flexi::connectors::redis
