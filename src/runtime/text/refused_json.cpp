// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/refused_json.hpp"

#include <simdjson.h>

namespace flexi::runtime {

std::string to_json(const core::RefusedRecipients& refused) {
  if (refused.empty()) return {};
  JsonWriter json;
  json.begin_array();
  for (const auto& one : refused)
    json.begin_object()
        .field("address", one.address)
        .field("answer", one.answer)
        .field("waiting", one.waiting)
        .end_object();
  return json.end_array().take();
}

core::RefusedRecipients read_refused(std::string_view json) {
  core::RefusedRecipients refused;
  simdjson::dom::parser parser;
  simdjson::dom::array all;
  if (json.empty() || parser.parse(json.data(), json.size()).get(all)) return refused;
  for (auto element : all) {
    std::string_view address, answer;
    bool waiting = false;
    if (element["address"].get(address) || element["answer"].get(answer) || element["waiting"].get(waiting)) continue;
    refused.push_back({std::string(address), std::string(answer), waiting});
  }
  return refused;
}

std::string refused_data(const core::RefusedRecipients& refused) {
  return refused.empty() ? std::string() : "{\"refused\":" + to_json(refused) + "}";
}

void write_refused(JsonWriter& json, const core::RefusedRecipients& refused) {
  if (!refused.empty()) json.key("refused").raw(to_json(refused));
}

}  // namespace flexi::runtime
