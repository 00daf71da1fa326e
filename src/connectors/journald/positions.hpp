// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a journald source: for each boot, systemd's cursor of the last entry that was read, whether or not
// it was selected. One cursor is not enough, because systemd orders boots by their clocks.
//
// Format
//   The latest cursor. Then, for each boot, a line end, its id, a space, and its cursor with commas for semicolons.
//   0.4.0 stored only the latest cursor.
//   "start": nothing has been read, and `begin=latest` has been applied.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/timestamp.hpp"

namespace flexi::connectors::journald {

/// "s=SERIES;i=NUMBER;b=BOOT;m=MONOTONIC;t=TIME;x=HASH". Before version 254, libsystemd has no other way to get an
/// entry's number.
struct Cursor {
  std::string text{};

  std::string_view series() const { return std::string_view(text).substr(0, text.find(';')); }
  std::uint64_t number() const;
  std::string boot() const;
  core::Timestamp time() const;
  /// Also after journald has moved it from /run to /var, which may renumber it.
  bool is_same_entry(const Cursor& other) const;
};

struct BootPosition {
  std::string boot{};
  Cursor cursor{};
};

struct Positions {
  std::vector<BootPosition> boots{};  ///< the one that was read last comes last
  Cursor former{};                    ///< the checkpoint of 0.4.0, until `boots` has been derived from it

  static Positions decode(std::string_view checkpoint);
  std::string encode() const;
  /// Empty: nothing has been read.
  const Cursor& latest() const { return boots.empty() ? former : boots.back().cursor; }
  /// Empty: nothing of this boot has been read.
  Cursor of(const std::string& boot) const;
  void advance(const std::string& boot, Cursor cursor);
  /// Keeps the newest of the boots that have left the journal, in case their files return.
  void forget_except(const std::set<std::string>& stored);
};

}  // namespace flexi::connectors::journald
