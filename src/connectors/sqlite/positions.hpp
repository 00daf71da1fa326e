// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoints of the three sources. Formats, with decimal numbers and texts as by std::quoted:
//
//   once ROWS DIGEST IS_COMPLETE
//   cursor FILE RESTARTS STORAGE_CLASS "VALUE" ROWS DIGEST [HASH]…
//   changes IS_SETTLED ["TABLE" DEFINITION SNAPSHOT ROWS DIGEST IS_COPIED]…
//
// parse() gives the beginning for any other text.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "connectors/sqlite/row_format.hpp"

namespace flexi::connectors::sqlite {

struct ScanPosition {
  Prefix read{};
  bool is_complete = false;

  std::string str() const;
  static ScanPosition parse(const std::string& text);
};

struct CursorPosition {
  static constexpr std::size_t kMaxStoredHashes = 1'000;
  std::uint64_t file = 0, restarts = 0;
  Value::Class storage = Value::Class::null;  ///< null: nothing has been read
  std::string value{};                        ///< the highest that was read
  Prefix ties{};                              ///< the rows that have it
  std::vector<std::uint64_t> hashes{};        ///< of each of them, unless they are too many; 0: the row is gone

  /// It views `value`.
  Value last() const;
  /// Then many rows share the value, and a row can change without getting a new one.
  bool is_date() const;
  std::string str() const;
  static CursorPosition parse(const std::string& text);
};

struct ChangePosition {
  /// What the events so far add up to.
  struct Sent {
    std::uint64_t definition = 0;  ///< a hash of the schema; 0: the table needs a new snapshot
    std::int64_t snapshot = 0;     ///< when its last snapshot began, in Unix microseconds; `source.lsn` of its events
    Prefix rows{};
    bool is_copied = false;
  };
  bool is_settled = true;  ///< no snapshot has begun since the last `settled` event
  std::map<std::string, Sent> tables{};

  std::string str() const;
  static ChangePosition parse(const std::string& text);
};

}  // namespace flexi::connectors::sqlite
