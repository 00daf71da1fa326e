// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "connectors/mongodb/json/extended_json.hpp"
#include "runtime/text/json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::mongodb;
  Document document;
  if (!JsonConverter(false).append(document, "v", {reinterpret_cast<const char*>(data), size})) return 0;
  std::string json;
  append_extended_json(json, document.view());
  if (!flexi::runtime::is_json(json)) std::abort();
  return 0;
}
