// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/kafka/librdkafka.hpp"
#include "core/record.hpp"

namespace flexi::connectors::kafka {

/// The headers that hold Outgoing::id and Record::content_type.
inline constexpr std::string_view kIdHeader = "X-Flexi-Id", kTypeHeader = "content-type";

inline std::int64_t milliseconds_of(core::Timestamp time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

inline std::optional<std::string_view> nullable_view(const void* bytes, std::size_t size) {
  return bytes ? std::optional(std::string_view(static_cast<const char*>(bytes), size)) : std::nullopt;
}

void for_each_header(const rd_kafka_message_t& message, auto visit) {
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers)) return;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0; !rd_kafka_header_get_all(headers, i, &name, &value, &size); ++i)
    visit(core::Header{name, nullable_view(value, size)});
}

/// The result views `message` and `header_buffer`.
inline core::Record record_of(const rd_kafka_message_t& message, std::string& header_buffer) {
  core::Record record{.value = nullable_view(message.payload, message.len),
                      .key = nullable_view(message.key, message.key_len)};
  header_buffer.clear();
  for_each_header(message, [&](const core::Header& header) {
    if (header.name == kTypeHeader && record.content_type.empty()) record.content_type = header.value.value_or("");
    else core::append_header(header_buffer, header);
  });
  record.headers = {header_buffer};
  const auto time = rd_kafka_message_timestamp(&message, nullptr);
  if (time > 0 && time < milliseconds_of(core::Timestamp::max()))
    record.event_time = core::Timestamp(std::chrono::milliseconds(time));
  return record;
}

}  // namespace flexi::connectors::kafka
