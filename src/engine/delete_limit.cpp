// SPDX-License-Identifier: Apache-2.0
#include "engine/delete_limit.hpp"

#include <fmt/format.h>

#include <charconv>

namespace flexi::engine {

using core::Result;

Result<DeleteLimit> DeleteLimit::parse(std::string_view text) {
  if (text.empty()) return DeleteLimit();
  if (text == "none") return DeleteLimit{.kind = Kind::none};
  const bool is_share = text.ends_with('%');
  const auto digits = text.substr(0, text.size() - (is_share ? 1 : 0));
  DeleteLimit limit{.kind = is_share ? Kind::percent : Kind::rows};
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), limit.amount);
  const bool is_number = error == std::errc() && end == digits.data() + digits.size() &&
                         digits.find_first_not_of(is_share ? ".0123456789" : "0123456789") == digits.npos;
  if (is_number && (!is_share || limit.amount <= 100)) return limit;
  return core::invalid_argument(
      fmt::format("--max-deletes takes a count such as 500, a share such as 10%, or none, but not \"{}\"", text));
}

Result<void> DeleteLimit::check(const RowLoss& loss) const {
  constexpr std::int64_t kHarmlessShrinkage = 100;
  const auto shrinkage = loss.old_rows - loss.new_rows;
  if (kind == Kind::none) return core::ok();
  if (kind == Kind::usual) {
    if (!loss.may_be_cut_off || shrinkage <= kHarmlessShrinkage || 2 * loss.new_rows >= loss.old_rows)
      return core::ok();
    return core::conflict(fmt::format("this run would shrink it from {} rows to {}, so the source may be incomplete. "
                                      "If it is complete, add --max-deletes none",
                                      loss.old_rows, loss.new_rows));
  }
  const auto lost = static_cast<double>(loss.has_key ? loss.deleted : shrinkage);
  if (kind == Kind::rows ? lost <= amount : 100 * lost <= amount * static_cast<double>(loss.old_rows))
    return core::ok();
  const auto harm = loss.has_key ? fmt::format("delete {} of its {} rows", loss.deleted, loss.old_rows)
                                 : fmt::format("shrink it from {} rows to {}", loss.old_rows, loss.new_rows);
  return core::conflict(fmt::format("this run would {}, but --max-deletes is {}{}. If the source is complete, run "
                                    "once with --max-deletes none",
                                    harm, amount, kind == Kind::percent ? "%" : ""));
}

}  // namespace flexi::engine
