// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "formats/logs/log_line.hpp"
#include "runtime/text/json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto line = flexi::formats::logs::LogLineParser().parse({reinterpret_cast<const char*>(data), size}, {});
  if (!flexi::runtime::is_utf8(line.entry.data) ||
      (!line.entry.fields.empty() && !flexi::runtime::is_json(line.entry.fields)))
    std::abort();
  return 0;
}
