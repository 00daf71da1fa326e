// SPDX-License-Identifier: Apache-2.0
#pragma once
// A file that was cut off may still be valid, and so may the response of an API that lists only some of its items.

#include <cstdint>
#include <string_view>

#include "core/result.hpp"

namespace flexi::engine {

/// What a run would do to the rows of one table.
struct RowLoss {
  std::int64_t old_rows = 0, new_rows = 0, deleted = 0;
  bool has_key = false;         ///< otherwise a changed row counts as deleted, so only the shrinkage says anything
  bool may_be_cut_off = false;  ///< its source is a file or an API, and the run is not forced
};

/// `--max-deletes`
struct DeleteLimit {
  enum class Kind { usual, none, rows, percent };

  Kind kind = Kind::usual;
  double amount = 0;

  /// @param text "500", "10%" or "none"; empty: the usual limit
  static core::Result<DeleteLimit> parse(std::string_view text);

  /// @return conflict if the loss exceeds it
  core::Result<void> check(const RowLoss& loss) const;
};

}  // namespace flexi::engine
