// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/compact_json.hpp"

#include <simdjson.h>

#include <algorithm>

namespace flexi::runtime {

namespace {

/// The first number of valid JSON from `at` on, which gets its place; empty where there is none.
std::string_view next_number(std::string_view json, std::size_t& at) {
  for (; at < json.size(); ++at) {
    if (json[at] == '"') {
      for (++at; at < json.size() && json[at] != '"'; ++at)
        if (json[at] == '\\') ++at;
    } else if (json[at] == '-' || (json[at] >= '0' && json[at] <= '9')) {
      return json.substr(at, std::min(json.find_first_not_of("+-.0123456789eE", at), json.size()) - at);
    }
  }
  return {};
}

}  // namespace

std::string compact_json(std::string_view json) {
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  if (parser.parse(simdjson::padded_string(json)).get(root)) return std::string(json);
  const std::string compact = simdjson::minify(root);
  std::string out;
  std::size_t copied = 0, here = 0, there = 0;
  for (auto number = next_number(compact, here); !number.empty(); number = next_number(compact, here)) {
    const auto written = next_number(json, there);
    out.append(compact, copied, here - copied).append(written);
    copied = here += number.size();
    there += written.size();
  }
  return out.append(compact, copied);
}

}  // namespace flexi::runtime
