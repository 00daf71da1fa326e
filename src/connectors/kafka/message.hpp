// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <memory>

#include "connectors/driver_names.hpp"
#include "connectors/kafka/librdkafka.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::kafka {

/// The headers of our messages that hold core::MessageId and Content::type.
inline constexpr const char *kIdHeader = "X-Flexi-Id", *kTypeHeader = "content-type";

struct DestroyMessage {
  void operator()(rd_kafka_message_t* message) const { rd_kafka_message_destroy(message); }
};
using Message = std::unique_ptr<rd_kafka_message_t, DestroyMessage>;

/// Calls `each` with every header's name and value.
void for_each_header(const rd_kafka_message_t& message, auto each) {
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i)
    each(std::string_view(name), std::string_view(static_cast<const char*>(value), value ? size : 0));
}

/// Of a deleted key the bytes are empty.
inline Content content_of(const rd_kafka_message_t& message) {
  const auto text = [](const void* bytes, std::size_t size) { return std::string(static_cast<const char*>(bytes), bytes ? size : 0); };
  Content content{.bytes = text(message.payload, message.len), .key = text(message.key, message.key_len)};
  for_each_header(message, [&content](std::string_view name, std::string_view value) {
    if (name == kTypeHeader && content.type.empty()) content.type = value;
    else content.headers.emplace_back(name, value);
  });
  return content;
}

}  // namespace flexi::connectors::kafka
