// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/spelling.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

namespace flexi::runtime {

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    auto diagonal = row[0]++;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const auto above = row[j];
      row[j] = std::min({above + 1, row[j - 1] + 1, diagonal + (a[i - 1] != b[j - 1])});
      diagonal = above;
    }
  }
  return row[b.size()];
}

const std::string* nearest_name(const std::string& typed, const std::set<std::string>& known) {
  const std::string* nearest = nullptr;
  // Of a short name less may be wrong: else any three letters would be near to "log".
  std::size_t best = std::min<std::size_t>(4, (typed.size() + 3) / 2);
  for (auto& candidate : known) {
    if (auto distance = edit_distance(typed, candidate); distance < best) {
      best = distance;
      nearest = &candidate;
    }
  }
  return nearest;
}

}  // namespace flexi::runtime
