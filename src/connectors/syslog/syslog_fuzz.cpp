// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <cstdlib>

#include "connectors/syslog/framing.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  flexi::connectors::syslog::Framer framer;
  for (const bool has_ended : {false, true})
    while (framer.take(input, has_ended)) continue;
  if (!input.empty()) std::abort();
  return 0;
}
