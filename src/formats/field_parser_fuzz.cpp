// SPDX-License-Identifier: Apache-2.0
// The first line is the argument, and the rest is the text. Each format must refuse it, or yield a JSON object.
#include <cstdint>
#include <cstdlib>

#include "formats/field_parser.hpp"
#include "runtime/text/json.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto end = input.find('\n');
  if (end > 200) return 0;
  for (const auto& format : flexi::formats::field_formats()) {
    const auto parser = format.make(input.substr(0, end));
    std::string json = "stale";
    if (parser && parser.value()->parse(input.substr(end + 1), {}, json) &&
        !(json.starts_with('{') && flexi::runtime::is_json(json)))
      std::abort();
  }
  return 0;
}
