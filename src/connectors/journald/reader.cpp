// SPDX-License-Identifier: Apache-2.0
#include "connectors/journald/reader.hpp"

#include <algorithm>
#include <map>

namespace flexi::connectors::journald {

using core::Result;

namespace {

/// By the clock, except that the boots of one series take its places in the order of their numbers.
void sort_boots(std::vector<BootPosition>& ends) {
  std::ranges::sort(ends, {}, [](const BootPosition& end) { return end.cursor.number(); });
  std::map<std::string, std::deque<BootPosition>, std::less<>> series;
  for (const auto& end : ends) series[std::string(end.cursor.series())].push_back(end);
  std::ranges::sort(ends, {}, [](const BootPosition& end) { return end.cursor.time(); });
  for (auto& end : ends) {
    auto& numbered = series.find(end.cursor.series())->second;
    end = std::move(numbered.front());
    numbered.pop_front();
  }
}

}  // namespace

Result<void> Reader::open() {
  FLEXI_TRY(files_.open(directory_));
  boot_.reset();
  due_.clear();
  next_round_ = {};
  return positions_.former.text.empty() ? core::ok() : derive_positions();
}

/// 0.4.0 has read what libsystemd orders before its cursor, except for a later boot whose clock was behind.
Result<void> Reader::derive_positions() {
  const auto former = std::exchange(positions_.former, {});
  const auto newest = files_.newest_boot();
  FLEXI_TRY(const auto boots, files_.boots());
  for (const auto& boot : boots) {
    if (boot.empty() || boot == newest) continue;
    FLEXI_TRY(files_.select(boot));
    FLEXI_TRY(auto passed, files_.at_or_before(former));
    if (!passed.text.empty()) positions_.advance(boot, std::move(passed));
  }
  positions_.advance(boots.contains("") ? "" : former.boot(), former);
  return core::ok();
}

Result<std::vector<BootPosition>> Reader::ends_of(const std::set<std::string>& boots) {
  std::vector<BootPosition> ends;
  for (const auto& boot : boots) {
    FLEXI_TRY(files_.select(boot));
    FLEXI_TRY(auto last, files_.last());
    if (!last.text.empty()) ends.push_back({boot, std::move(last)});
  }
  if (ends.size() < 2) return ends;
  sort_boots(ends);
  const auto newest = files_.newest_boot();
  std::ranges::stable_partition(ends, [&newest](const BootPosition& end) { return end.boot != newest; });
  return ends;
}

Result<void> Reader::skip_to_end() {
  FLEXI_TRY(const auto boots, files_.boots());
  FLEXI_TRY(positions_.boots, ends_of(boots));
  return core::ok();
}

/// Between rounds, only the boot that was read last is followed. A round costs a search in each file for each boot.
Result<void> Reader::plan_round() {
  constexpr std::chrono::milliseconds kPausePerBoot{100}, kLongestPause{10'000};
  boot_.reset();
  FLEXI_TRY(auto unread, files_.boots());
  const auto pause = kPausePerBoot * std::max<std::ptrdiff_t>(std::ssize(unread), 1);
  next_round_ = Clock::now() + std::min(pause, kLongestPause);
  positions_.forget_except(unread);
  for (const auto& [boot, cursor] : positions_.boots)
    if (unread.erase(boot) > 0) due_.push_back(boot);
  FLEXI_TRY(const auto ends, ends_of(unread));
  for (const auto& end : ends) due_.push_back(end.boot);
  return core::ok();
}

Result<bool> Reader::next() {
  for (bool has_planned = false;;) {
    if (boot_) {
      FLEXI_TRY(auto found, next_of_boot());
      if (!found.text.empty()) {
        positions_.advance(*boot_, std::move(found));
        return true;
      }
    }
    if (due_.empty() && !has_planned && Clock::now() >= next_round_) {
      FLEXI_TRY(plan_round());
      has_planned = true;
    }
    if (due_.empty()) {
      if (positions_.boots.empty() || boot_ == positions_.boots.back().boot) return false;
      due_.push_back(positions_.boots.back().boot);
    }
    boot_ = std::move(due_.front());
    due_.pop_front();
    is_positioned_ = false;
  }
}

Result<Cursor> Reader::next_of_boot() {
  if (!is_positioned_) return seek_next();
  FLEXI_TRY(auto found, files_.next());
  // The entries in between may be in a file that a rotation has just created.
  const bool has_gap = found.series() == cursor().series() && found.number() > cursor().number() + 1;
  if (has_gap) return seek_next();
  return found;
}

Result<Cursor> Reader::seek_next() {
  const auto position = positions_.of(*boot_);
  is_positioned_ = false;
  if (position.text.empty()) return begin_boot();
  FLEXI_TRY(files_.select(*boot_));
  FLEXI_TRY(auto found, files_.at_or_after(position));
  if (found.text.empty()) return found;
  is_positioned_ = true;
  if (found.is_same_entry(position)) return files_.next();
  report_gap(position, found);
  return found;
}

Result<Cursor> Reader::begin_boot() {
  bool is_latest_deleted = false;
  if (!positions_.boots.empty()) {
    FLEXI_TRY(files_.select(positions_.boots.back().boot));
    FLEXI_TRY(const auto stored, files_.at_or_after(cursor()));
    is_latest_deleted = !stored.is_same_entry(cursor());
  }
  FLEXI_TRY(files_.select(*boot_));
  FLEXI_TRY(auto first, files_.at_or_after({}));
  is_positioned_ = !first.text.empty();
  if (is_positioned_ && is_latest_deleted) report_gap(cursor(), first);
  return first;
}

void Reader::report_gap(const Cursor& deleted, const Cursor& found) const {
  if (found.series() != deleted.series()) on_loss_(0);
  else if (found.number() > deleted.number() + 1) on_loss_(found.number() - deleted.number() - 1);
}

Result<void> Reader::wait(std::chrono::microseconds timeout) {
  FLEXI_TRY(const bool have_files_changed, files_.wait(timeout));
  // Opening it again also finds a /var/log/journal that has been created since.
  return have_files_changed ? open() : core::ok();
}

}  // namespace flexi::connectors::journald
