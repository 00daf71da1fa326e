// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/diagnostics.hpp"

namespace flexi::tables {

/// Reports that the last row which an integer cursor read has changed or is gone, as it has when a table is refilled
/// and reuses its numbers. Every poll may see the same finding, but only a new one is reported.
class RefillDetector {
 public:
  explicit RefillDetector(core::Diagnostics diagnostics) : diagnostics_(std::move(diagnostics)) {}

  /// @param digest of the row that now has this number
  /// @param further_advice whole sentences, each after ". "
  void row_changed(std::int64_t number, std::uint64_t digest, std::string_view consequence = kContinues,
                   std::string_view further_advice = {}) {
    note({.number = number, .digest = digest}, "has changed", consequence, further_advice);
  }
  void row_gone(std::int64_t number) { note({.number = number}, "is gone", kContinues, {}); }
  /// A rewrite of the table looks like a refill that has the same last row.
  /// @param storage a digest of the new table's identity
  void table_rebuilt(std::int64_t number, std::uint64_t storage) {
    note({.number = number, .digest = storage}, "is in a table that was rebuilt", kContinues, {});
  }
  /// So does an update that leaves the row's message as it was.
  void row_rewritten(std::int64_t number, std::uint64_t transaction) {
    note({.number = number, .digest = transaction}, "was written again", kContinues, {});
  }
  /// After the position has moved back, the same finding is a new one.
  void forget() { last_.reset(); }
  bool has_reported_gone(std::int64_t number) const { return last_ == Finding{.number = number}; }

  static constexpr std::string_view kContinues = "reading continues after it";

 private:
  struct Finding {
    std::int64_t number = 0;
    std::optional<std::uint64_t> digest{};  ///< none: the row is gone

    friend bool operator==(const Finding&, const Finding&) = default;
  };

  void note(Finding finding, std::string_view state, std::string_view consequence, std::string_view further_advice) {
    if (last_ == finding) return;
    last_ = finding;
    auto problem = "row " + std::to_string(finding.number) + " ";
    problem.append(state).append(", and ").append(consequence);
    diagnostics_.report("cursor-row-changed"_code, std::move(problem),
                        "If the table was restored or refilled, use copy --restart or reset the source" +
                            std::string(further_advice));
  }

  const core::Diagnostics diagnostics_;
  std::optional<Finding> last_;
};

}  // namespace flexi::tables
