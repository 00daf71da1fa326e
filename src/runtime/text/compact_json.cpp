// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/compact_json.hpp"

#include <simdjson.h>

#include "runtime/text/json_scanner.hpp"

namespace flexi::runtime {

std::string compact_json(std::string_view json) {
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  if (parser.parse(simdjson::padded_string(json)).get(root)) return std::string(json);
  const std::string compact = simdjson::minify(root);
  std::string out;
  std::size_t copied = 0, here = 0, there = 0;
  for (auto number = next_json_number(compact, here); !number.empty(); number = next_json_number(compact, here)) {
    out.append(compact, copied, here - number.size() - copied).append(next_json_number(json, there));
    copied = here;
  }
  return out.append(compact, copied);
}

}  // namespace flexi::runtime
