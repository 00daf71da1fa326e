// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/progress.hpp"

#include <algorithm>
#include <sstream>

namespace flexi::connectors::postgres {

void Progress::take(std::int64_t number) {
  if (number > last_) {
    if (number > last_ + 1) gaps_.push_back({last_ + 1, number - 1});
    last_ = number;
    return;
  }
  const auto found = std::find_if(gaps_.begin(), gaps_.end(), [number](auto& gap) { return gap.from <= number && number <= gap.to; });
  if (found == gaps_.end()) return;
  Gap behind{number + 1, found->to, found->writers};
  found->to = number - 1;
  const auto next = found->from > found->to ? gaps_.erase(found) : found + 1;
  if (behind.from <= behind.to) gaps_.insert(next, std::move(behind));
}

void Progress::note_writers(const Writers& writing) {
  for (auto& gap : gaps_)
    if (!gap.writers) gap.writers = writing;
}

void Progress::close_gaps(const Writers& were_writing) {
  const auto is_writing = [&were_writing](auto& writer) { return were_writing.contains(writer); };
  std::erase_if(gaps_, [&](auto& gap) { return gap.writers && std::none_of(gap.writers->begin(), gap.writers->end(), is_writing); });
}

void Progress::begin_again() {
  ++restarts;
  last_ = std::numeric_limits<std::int64_t>::min();
  gaps_.clear();
}

std::string Progress::str() const {
  std::ostringstream text;
  text << table << ' ' << restarts << ' ' << sequence << ' ' << last_;
  for (auto& gap : gaps_) text << ' ' << gap.from << ' ' << gap.to;
  return text.str();
}

std::optional<Progress> Progress::parse(const std::string& text) {
  Progress progress;
  std::istringstream in(text);
  if (!(in >> progress.table >> progress.restarts >> progress.sequence >> progress.last_)) return std::nullopt;
  for (Gap gap; in >> gap.from >> gap.to;) progress.gaps_.push_back(gap);
  return progress;
}

}  // namespace flexi::connectors::postgres
