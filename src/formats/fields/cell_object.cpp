// SPDX-License-Identifier: Apache-2.0
#include "formats/fields/cell_object.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "formats/logs/log_text.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::fields {

core::Result<void> write_cell_object(std::span<const runtime::JsonMember> cells, std::string& json) {
  using Place = std::pair<std::string_view, std::size_t>;
  std::vector<Place> by_name;
  by_name.reserve(cells.size());
  for (const auto& cell : cells) {
    if (!runtime::is_utf8(cell.name) || !runtime::is_utf8(cell.text))
      return core::invalid_argument("is not valid UTF-8 in the field \"" +
                                    std::string(logs::as_log_text(cell.name.substr(0, 100), json)) + "\"");
    by_name.emplace_back(cell.name, by_name.size());
  }
  std::sort(by_name.begin(), by_name.end());
  json = "{";
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const auto first = std::lower_bound(by_name.begin(), by_name.end(), Place(cells[i].name, 0));
    if (first->second != i) continue;
    const auto end = std::find_if(first, by_name.end(), [&](const Place& each) { return each.first != cells[i].name; });
    if (i > 0) json += ',';
    runtime::append_json_string(json, cells[i].name);
    json += end - first > 1 ? ":[" : ":";
    for (auto each = first; each != end; ++each) {
      if (each != first) json += ',';
      runtime::append_json_string(json, cells[each->second].text);
    }
    if (end - first > 1) json += ']';
  }
  json += '}';
  return core::ok();
}

}  // namespace flexi::formats::fields
