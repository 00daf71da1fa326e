// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "connectors/otlp/records.hpp"
#include "runtime/text/json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::otlp;
  for (const auto encoding : {Encoding::protobuf, Encoding::json})
    if (const auto records = read_records({reinterpret_cast<const char*>(data), size}, encoding, false))
      for (const auto& record : records.value())
        if (!flexi::runtime::is_json(record)) std::abort();
  return 0;
}
