// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored state of a cursor: a sequence of the primitives of bytes.hpp, in field order.

#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"

namespace flexi::core {

/// The failed attempts of one record.
struct Failures {
  std::int64_t attempts = 0;
  std::int64_t counted = 0;  ///< those in which the destination may have seen the record
  Timestamp retry_at{};
  std::string reason{};
};

/// The records of a delivery during which the process died, or would be known to have died. See pipeline::CrashGuard.
struct CrashState {
  std::uint64_t crashes = 0;
  Offset suspects_end = 0, armed_end = 0;
  std::uint64_t armed_records = 0;  ///< 0: no such delivery is under way
};

/// A record is unfinished if it is at or after `next`, or in `pending`.
struct Progress {
  struct Pending {
    Offset offset = 0;
    Failures failures{};
  };

  Offset next = 0;
  std::string checkpoint{};          ///< Destination::checkpoint()
  std::string checkpoint_address{};  ///< of the destination that made it
  CrashState crash{};
  std::vector<Pending> pending{};  ///< in ascending order

  const Pending* find(Offset offset) const;
  bool is_unfinished(Offset offset) const { return offset >= next || find(offset); }

  std::string encode() const;
  /// Empty bytes are the start of the flow.
  static Progress decode(std::string_view bytes);
  static Offset decode_next(std::string_view bytes) { return ByteReader(bytes).varint(); }
};

}  // namespace flexi::core
