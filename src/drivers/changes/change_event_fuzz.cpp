// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/change_event.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  (void)flexi::drivers::changes::ChangeParser().parse({.value = input, .key = input.substr(size / 2)});
  return 0;
}
