// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "core/result.hpp"
#include "runtime/config/options.hpp"
#include "tables/read/cursor_time.hpp"

namespace flexi::tables {

/// The option `begin`: where a cursor starts if it has no position yet. A value is the lowest that is read.
struct CursorBegin {
  enum class Kind { earliest, latest, number, local_time, zoned_time };

  std::string text = "earliest";  ///< as it was given; parse() derives the others
  Kind kind = Kind::earliest;
  std::int64_t number = 0;
  CursorTime time{};

  void describe(runtime::OptionVisitor& v);
  /// @return invalid_argument if the text fits no cursor, without the source's name
  core::Result<void> parse();

  bool is_time() const { return kind == Kind::local_time || kind == Kind::zoned_time; }
  /// @param cursor the source and its column: `postgres://db/shop/orders: the cursor "at"`
  /// @return invalid_argument if it is no value of that type
  core::Result<void> check_fits(Type type, const std::string& cursor) const;
  /// For a source that reads its rows once.
  /// @param source begins the message
  core::Result<void> check_unused(const std::string& source) const;
};

}  // namespace flexi::tables
