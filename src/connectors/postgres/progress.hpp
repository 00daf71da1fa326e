// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of an integer cursor. A gap stays open until all transactions that were writing when it was found have
// ended.
//
// Format: "TABLE RESTARTS SEQUENCE LAST [FROM TO]… | RELATION HORIZON TABLE_FILE SEQUENCE_FILE LAST_CHECKSUM
// [LAST_XMIN]", in decimal. Older checkpoints end before the bar. The writers of a gap are not stored: after a restart,
// the current ones take their place.

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "tables/read/number_cursor.hpp"

namespace flexi::connectors::postgres {

/// The evidence of a gap is its writers. None: they are not looked up yet.
class Progress : public tables::NumberCursor<std::optional<std::set<std::string>>> {
 public:
  using Writers = std::set<std::string>;  ///< virtual transaction ids

  /// Part of each id: the oid at the first read, and how often numbers were reused.
  std::int64_t table = 0, restarts = 0;
  std::int64_t relation = 0;  ///< the current oid, which differs from `table` after a restore
  std::int64_t sequence = 0;  ///< the last number that the cursor's sequence was seen to have issued
  std::int64_t horizon = 0;   ///< all transactions with a lower id had ended by then; 0: unknown
  std::int64_t table_file = 0, sequence_file = 0;  ///< file nodes; TRUNCATE … RESTART IDENTITY changes both
  std::uint64_t last_checksum = 0;                 ///< XXH3 of the message of row last(); 0: unknown
  std::uint32_t last_xmin = 0;                     ///< the transaction that wrote that row; 0: unknown

  /// @param writing looked up after the newest gap was found
  void note_writers(const Writers& writing);
  /// Call after all gaps were read again.
  /// @param were_writing looked up before that read
  void close_gaps(const Writers& were_writing);
  /// As rewind(), and the rows that follow get new ids.
  void restart_after(std::int64_t number);

  std::string str() const;
  static std::optional<Progress> parse(const std::string& text);
};

}  // namespace flexi::connectors::postgres
