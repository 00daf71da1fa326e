// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/following_notice.hpp"

#include <algorithm>

namespace flexi::apps {

namespace {

bool has_known_work(const pipeline::Status& status) {
  const auto& source = status.sources.at(0);
  if (source.state != pipeline::SourceStatus::State::reading || source.lag.value_or(0) > 0) return true;
  if (!source.lag && (!source.lag_seconds || source.done < source.total)) return true;
  const auto is_copied = [](auto& table) { return table.state == core::TableProgress::State::following; };
  // A destination with a `max_age` keeps messages waiting on purpose.
  const auto is_idle = [](auto& row) {
    return row.parked || (row.failure.empty() && (row.counts.pending == 0 || row.max_age.count() > 0));
  };
  return !std::ranges::all_of(source.tables, is_copied) || !std::ranges::all_of(status.destinations, is_idle);
}

}  // namespace

std::optional<std::string> FollowingNotice::check(const pipeline::Status& status,
                                                  std::chrono::steady_clock::time_point now) {
  constexpr std::chrono::seconds kQuietTime{3};  // for sources that do not know their lag
  constexpr int kConfirmations = 3;              // a finite source also catches up, just before it ends
  if (is_shown_) return std::nullopt;
  const auto& source = status.sources.at(0);
  const bool has_work = has_known_work(status);
  if (has_work || source.committed != committed_) active_at_ = now;
  committed_ = source.committed;
  if (!has_work && source.lag == 0U) ++times_caught_up_;
  const bool is_caught_up = times_caught_up_ >= kConfirmations;
  if (!is_caught_up && now - active_at_ < kQuietTime) return std::nullopt;
  is_shown_ = true;
  return std::string(is_caught_up ? "caught up" : "nothing has arrived for 3 s") +
         "; following the source until Ctrl-C (--drain exits once caught up)";
}

}  // namespace flexi::apps
