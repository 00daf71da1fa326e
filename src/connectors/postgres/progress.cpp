// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/progress.hpp"

#include <algorithm>
#include <sstream>

namespace flexi::connectors::postgres {

void Progress::note_writers(const Writers& writing) {
  for (auto& [to, gap] : gaps())
    if (!gap.evidence) gap.evidence = writing;
}

void Progress::close_gaps(const Writers& were_writing) {
  const auto is_writing = [&were_writing](auto& writer) { return were_writing.contains(writer); };
  std::erase_if(gaps(), [&](const auto& entry) {
    const auto& writers = entry.second.evidence;
    return writers && std::ranges::none_of(*writers, is_writing);
  });
}

void Progress::restart_after(std::int64_t number) {
  rewind(number);
  ++restarts;
  last_checksum = 0;
  last_xmin = 0;
}

std::string Progress::str() const {
  std::ostringstream text;
  text << table << ' ' << restarts << ' ' << sequence << ' ' << last();
  write_gaps(text);
  text << " | " << relation << ' ' << horizon << ' ' << table_file << ' ' << sequence_file << ' ' << last_checksum;
  if (last_xmin != 0) text << ' ' << last_xmin;
  return text.str();
}

std::optional<Progress> Progress::parse(const std::string& text) {
  Progress progress;
  std::istringstream in(text);
  std::int64_t last = 0;
  if (!(in >> progress.table >> progress.restarts >> progress.sequence >> last)) return std::nullopt;
  progress.skip_to(last);
  progress.read_gaps(in);
  in.clear();
  progress.relation = progress.table;
  if (char bar = 0; in >> bar)
    in >> progress.relation >> progress.horizon >> progress.table_file >> progress.sequence_file >>
        progress.last_checksum;
  in >> progress.last_xmin;
  return progress;
}

}  // namespace flexi::connectors::postgres
