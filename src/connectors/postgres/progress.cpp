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
  const auto found =
      std::find_if(gaps_.begin(), gaps_.end(), [number](auto& gap) { return gap.from <= number && number <= gap.to; });
  if (found == gaps_.end()) return;
  Gap upper{number + 1, found->to, found->writers};
  found->to = number - 1;
  const auto next = found->from > found->to ? gaps_.erase(found) : found + 1;
  if (upper.from <= upper.to) gaps_.insert(next, std::move(upper));
}

void Progress::note_writers(const Writers& writing) {
  for (auto& gap : gaps_)
    if (!gap.writers) gap.writers = writing;
}

void Progress::close_gaps(const Writers& were_writing) {
  const auto is_writing = [&were_writing](auto& writer) { return were_writing.contains(writer); };
  std::erase_if(gaps_, [&](auto& gap) {
    return gap.writers && std::none_of(gap.writers->begin(), gap.writers->end(), is_writing);
  });
}

void Progress::rewind(std::int64_t number) {
  ++restarts;
  last_ = number;
  last_checksum = 0;
  last_xmin = 0;
  std::erase_if(gaps_, [number](auto& gap) { return gap.from > number; });
  if (!gaps_.empty()) gaps_.back().to = std::min(gaps_.back().to, number);
}

std::string Progress::str() const {
  std::ostringstream text;
  text << table << ' ' << restarts << ' ' << sequence << ' ' << last_;
  for (auto& gap : gaps_) text << ' ' << gap.from << ' ' << gap.to;
  text << " | " << relation << ' ' << horizon << ' ' << table_file << ' ' << sequence_file << ' ' << last_checksum;
  if (last_xmin != 0) text << ' ' << last_xmin;
  return text.str();
}

std::optional<Progress> Progress::parse(const std::string& text) {
  Progress progress;
  std::istringstream in(text);
  if (!(in >> progress.table >> progress.restarts >> progress.sequence >> progress.last_)) return std::nullopt;
  for (Gap gap; in >> gap.from >> gap.to;) progress.gaps_.push_back(gap);
  in.clear();
  progress.relation = progress.table;
  if (char bar = 0; in >> bar)
    in >> progress.relation >> progress.horizon >> progress.table_file >> progress.sequence_file >>
        progress.last_checksum;
  in >> progress.last_xmin;
  return progress;
}

}  // namespace flexi::connectors::postgres
