// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "runtime/text/json.hpp"
#include "transports/json_rpc.hpp"

namespace {

struct Nobody final : flexi::core::Handler {
  flexi::core::awaitable<flexi::core::Result<flexi::core::Reply>> handle(flexi::core::Request,
                                                                         flexi::core::CallContext) override {
    co_return flexi::core::Reply{};
  }
};

}  // namespace

// Whatever a client says is a call, or is refused in JSON; whatever a server says is an answer, or an error.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::transports;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static Nobody nobody;
  static const House house{.way = flexi::core::Via::http};
  const json_rpc::Caller caller{.house = house, .max_payload_bytes = 1 << 20, .handlers = {&nobody, &nobody}};
  std::string id;
  const auto call = json_rpc::read_call(text, caller, id);
  if (!call && !flexi::runtime::is_json(json_rpc::answer_text(id, {}, {}, call.error()))) std::abort();
  (void)json_rpc::read_answer(text);
  return 0;
}
