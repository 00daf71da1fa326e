// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "drivers/wire/body_text.hpp"
#include "drivers/wire/json_codec.hpp"

// Whatever is read is written and read back as the same.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi;
  const std::string_view json(reinterpret_cast<const char*>(data), size);
  for (auto action : {core::actions::kAuth, core::actions::kLog, core::actions::kMail, std::string_view("custom")}) {
    auto payload = drivers::wire::payload_from_json(action, json);
    if (!payload) continue;
    auto again = drivers::wire::payload_from_json(action, drivers::wire::payload_to_json(payload.value()));
    if (!again || !(payload.value() == again.value())) std::abort();
  }
  std::string buffer;
  if (auto text = drivers::wire::body_text(json, "text/plain; charset=gbk", "", 1 << 20, buffer)) (void)drivers::wire::read_handle_body(text.value());
  (void)drivers::wire::read_handle_body(json);
  (void)drivers::wire::read_log_body(json);
  (void)drivers::wire::read_envelope(json);
  return 0;
}
