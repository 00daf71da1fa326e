// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::connectors::mysql::binlog {

/// A global transaction identifier.
struct Gtid {
  std::string source{};  ///< MySQL: "UUID" or "UUID:tag". MariaDB: the domain's number
  std::uint64_t number = 0;
  std::uint64_t server = 0;  ///< only on MariaDB

  std::string str() const;
  friend bool operator==(const Gtid&, const Gtid&) = default;
};

/// MySQL's GTID set, or MariaDB's GTID position, which includes all earlier transactions of each domain.
class GtidSet {
 public:
  /// Takes the text of either server.
  static std::optional<GtidSet> parse(std::string_view text);
  std::string str() const;
  /// For MySQL's COM_BINLOG_DUMP_GTID.
  std::string encode() const;

  bool contains(const Gtid& gtid) const;
  bool contains(const GtidSet& other) const;
  void add(const Gtid& gtid);
  /// Removes it, and the later transactions of its source.
  void rewind(const Gtid& gtid);
  /// Of each source.
  std::vector<Gtid> latest() const;

 private:
  struct Interval {
    std::uint64_t first, last;
  };
  struct Source {
    std::vector<Interval> intervals;  ///< ascending, never adjacent or empty
    std::uint64_t server = 0;
  };
  void add(const std::string& source, Interval interval, std::uint64_t server);
  bool contains(const std::string& source, Interval interval) const;

  std::map<std::string, Source> sources_;
};

/// @param bytes 16 of them
std::string uuid_text(std::string_view bytes);

}  // namespace flexi::connectors::mysql::binlog
