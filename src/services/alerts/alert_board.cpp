// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/alert_board.hpp"

#include <algorithm>

namespace flexi::services::alerts {

namespace {
constexpr std::size_t kKept = 500;
constexpr std::chrono::hours kQuiet(24);
}  // namespace

Alert AlertBoard::add(Alert alert) {
  alert.number = ++number_;
  last_.push_back(alert);
  if (last_.size() > kKept) last_.pop_front();
  return alert;
}

std::vector<Alert> AlertBoard::look(const std::vector<Condition>& now, core::Timestamp at,
                                    const std::set<std::string>& unknown) {
  std::vector<Alert> told;
  for (auto it = lasting_.begin(); it != lasting_.end();) {
    const bool lasts =
        std::any_of(now.begin(), now.end(), [&it](auto& condition) { return condition.cause == it->first; });
    if (lasts || (it->second.told && unknown.contains(it->first))) {
      ++it;
      continue;
    }
    if (it->second.told)
      told.push_back(add({.cause = it->first,
                          .text = it->second.text,
                          .over = true,
                          .since = it->second.since,
                          .at = at}));
    it = lasting_.erase(it);
  }
  for (auto& condition : now) {
    auto& lasting = lasting_.try_emplace(condition.cause, Lasting{.text = condition.text, .since = at}).first->second;
    if (lasting.told || at - lasting.since < after_) continue;
    lasting.told = true;
    lasting.text = condition.text;
    told.push_back(add({.cause = condition.cause, .text = condition.text, .since = lasting.since, .at = at}));
  }
  return told;
}

std::set<std::string> AlertBoard::causes() const {
  std::set<std::string> causes;
  for (const auto& [cause, lasting] : lasting_) causes.insert(cause);
  return causes;
}

std::vector<Alert> AlertBoard::happened(const std::vector<Condition>& events, core::Timestamp at) {
  std::vector<Alert> told;
  std::erase_if(told_, [at](auto& entry) { return at - entry.second > kQuiet; });
  for (auto& event : events)
    if (told_.try_emplace(event.cause, at).second)
      told.push_back(add({.cause = event.cause, .text = event.text, .since = at, .at = at}));
  return told;
}

std::vector<Alert> AlertBoard::behind(std::uint64_t number) const {
  std::vector<Alert> all;
  for (auto& alert : last_)
    if (alert.number > number) all.push_back(alert);
  return all;
}

}  // namespace flexi::services::alerts
