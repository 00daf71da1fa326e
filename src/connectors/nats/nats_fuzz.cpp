// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/jetstream.hpp"
#include "connectors/nats/message.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::connectors::nats;
  std::string_view input(reinterpret_cast<const char*>(data), size);
  MessageDecoder decoder("orders.*");
  for (Frame frame; parse_frame(input, frame) == Parse::complete;) {
    decoder.decode(frame);
    DeliveryInfo::parse(frame.reply);
    (void)parse_publish_ack(frame, "nats://host/orders");
  }
  return 0;
}
