// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/responses.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::opensearch;
  const std::string body(reinterpret_cast<const char*>(data), size);
  if (const auto items = parse_bulk_response(body, 1)) items.value().at(0).current_version();
  (void)parse_hits(body);
  (void)parse_sources(body, 1);
  parse_uuid(body, "x");
  parse_failure(body);
  return 0;
}
