// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/fields.hpp"
#include "connectors/redis/resp.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::redis;
  std::string_view input(reinterpret_cast<const char*>(data), size);
  std::string buffer;
  for (Tokens tokens; parse_reply(input, Extent::value, tokens) == Parse::complete;)
    record_of(std::span(tokens).subspan(1), "data", buffer);
  return 0;
}
