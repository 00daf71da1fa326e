// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/source.hpp"
#include "runtime/telemetry/warning_counter.hpp"

namespace flexi::tables {

/// Warns that the last row which an integer cursor read has changed or is gone, as it has when a table is refilled and
/// reuses its numbers. Every poll may see the same finding, but only a new one is reported.
class CursorWarnings {
 public:
  /// @param table names it in the warnings; empty: the source's name is enough
  explicit CursorWarnings(core::Intake& intake, const std::string& table = {})
      : intake_(intake), prefix_(table.empty() ? "" : table + ": ") {}

  /// @param digest of the row that now has this number
  /// @param further_advice whole sentences, each after ". "
  void row_changed(std::int64_t number, std::uint64_t digest, std::string_view consequence = kContinues,
                   std::string_view further_advice = {}) {
    warn({.number = number, .digest = digest}, "has changed", consequence, further_advice);
  }
  void row_gone(std::int64_t number) { warn({.number = number}, "is gone", kContinues, {}); }
  /// A rewrite of the table looks like a refill that has the same last row. @param storage a digest of the new table's
  /// identity
  void table_rebuilt(std::int64_t number, std::uint64_t storage) {
    warn({.number = number, .digest = storage}, "is in a table that was rebuilt", kContinues, {});
  }
  /// So does an update that leaves the row's message as it was.
  void row_rewritten(std::int64_t number, std::uint64_t transaction) {
    warn({.number = number, .digest = transaction}, "was written again", kContinues, {});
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

  void warn(Finding finding, std::string_view state, std::string_view consequence, std::string_view further_advice) {
    if (std::exchange(last_, finding) == finding) return;
    const auto times = counter_.count();
    if (!times) return;
    auto text = "warning: " + prefix_ + "row " + std::to_string(finding.number) + " ";
    text.append(state).append(", and ").append(consequence).append(*times);
    intake_.report_notice(text.append(". If the table was restored or refilled, use copy --restart or reset the source")
                              .append(further_advice));
  }

  core::Intake& intake_;
  const std::string prefix_;
  std::optional<Finding> last_;
  runtime::WarningCounter counter_;
};

}  // namespace flexi::tables
