// SPDX-License-Identifier: Apache-2.0
#include "apps/config/source_paths.hpp"

#include <string>

#include "apps/flows/addresses/plain_paths.hpp"

namespace flexi::apps {

void resolve_source_paths(std::vector<runtime::NamedAddress>& sources) {
  std::string previous;
  for (auto& entry : sources) {
    if (!previous.empty() && entry.is_plain() && !entry.url.contains("://") && continues_address(previous, entry.url)) {
      previous += "," + entry.url;
      continue;
    }
    previous = entry.is_plain() ? entry.url : "";
    if (!entry.url.empty() && !entry.url.starts_with("${")) entry.url = address_of_argument(entry.url);
  }
}

}  // namespace flexi::apps
