// SPDX-License-Identifier: Apache-2.0
#include "tables/scan_position.hpp"

#include <iomanip>
#include <sstream>

namespace flexi::tables {

std::string ScanPosition::str() const {
  std::ostringstream text;
  text << "scan " << rows << ' ' << checksum << ' ' << is_complete << ' ' << repeats << ' ' << std::quoted(order) << ' '
       << last.size();
  for (const auto& value : last) text << ' ' << std::quoted(value);
  for (const auto hash : ahead) text << ' ' << hash;
  return text.str();
}

std::optional<ScanPosition> ScanPosition::parse(const std::string& text) {
  ScanPosition position;
  std::istringstream in(text);
  std::string tag;
  std::size_t count = 0;
  in >> tag >> position.rows >> position.checksum >> position.is_complete >> position.repeats >>
      std::quoted(position.order) >> count;
  while (in && position.last.size() < count) in >> std::quoted(position.last.emplace_back());
  if (!in || tag != "scan") return std::nullopt;
  for (std::uint64_t hash = 0; in >> hash;) position.ahead.insert(hash);
  return position;
}

}  // namespace flexi::tables
