// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/properties.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <variant>

#include "connectors/amqp/fields.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::amqp {

using drivers::amqp::bytes_of;
using drivers::amqp::Message;
using drivers::amqp::view_of;

namespace {

struct TextProperty {
  std::string_view header;
  std::string Message::* received;
  amqp_bytes_t amqp_basic_properties_t::* sent;
  amqp_flags_t flag;
};

constexpr TextProperty kTextProperties[] = {
    {"content-encoding", &Message::content_encoding, &amqp_basic_properties_t::content_encoding,
     AMQP_BASIC_CONTENT_ENCODING_FLAG},
    {"correlation-id", &Message::correlation_id, &amqp_basic_properties_t::correlation_id,
     AMQP_BASIC_CORRELATION_ID_FLAG},
    {"reply-to", &Message::reply_to, &amqp_basic_properties_t::reply_to, AMQP_BASIC_REPLY_TO_FLAG},
    {"type", &Message::type, &amqp_basic_properties_t::type, AMQP_BASIC_TYPE_FLAG},
    {"amqp-message-id", &Message::message_id, &amqp_basic_properties_t::message_id, AMQP_BASIC_MESSAGE_ID_FLAG},
    {"amqp-app-id", &Message::app_id, &amqp_basic_properties_t::app_id, AMQP_BASIC_APP_ID_FLAG},
    {"amqp-expiration", &Message::expiration, &amqp_basic_properties_t::expiration, AMQP_BASIC_EXPIRATION_FLAG}};
constexpr std::span<const TextProperty> kAllProperties(kTextProperties), kCommonProperties = kAllProperties.first(4);
constexpr std::string_view kPriorityHeader = "amqp-priority";

/// Quorum queues add these, and they differ between deliveries of one message.
bool is_delivery_counter(std::string_view name) { return name == "x-delivery-count" || name == "x-acquired-count"; }

/// The next broker would act on these: it would route copies, or drop the message as part of a dead-letter cycle.
bool is_broker_instruction(const core::Header& header) {
  return header.type == core::HeaderType::json &&
         (header.name == "CC" || header.name == "BCC" || header.name == "x-death");
}

void append_properties(std::string& headers, const Message& message, std::span<const TextProperty> properties) {
  for (const auto& property : properties)
    if (const auto& text = message.*property.received; !text.empty())
      core::append_header(headers, {property.header, text});
}

core::Record record_with(const Message& message, std::string_view key, std::string_view headers) {
  return {.value = message.body,
          .key = key.empty() ? std::nullopt : std::optional(key),
          .content_type = message.content_type,
          .headers = {headers}};
}

std::int64_t seconds_of(core::Timestamp time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

/// @return false: the header is no property, or its value does not fit one
bool set_property(amqp_basic_properties_t& properties, const core::Header& header) {
  if (!header.value || header.value->empty() || header.value->size() > kMaxShortString) return false;
  if (header.name == kPriorityHeader) {
    const auto priority = parse_number<std::uint8_t>(*header.value);
    if (priority) {
      properties.priority = *priority;
      properties._flags |= AMQP_BASIC_PRIORITY_FLAG;
    }
    return priority.has_value();
  }
  for (const auto& property : kAllProperties) {
    if (header.name != property.header || header.type != core::HeaderType::bytes) continue;
    properties.*property.sent = bytes_of(*header.value);
    properties._flags |= property.flag;
    return true;
  }
  return false;
}

}  // namespace

core::Record RecordDecoder::record_of(const Message& message, std::string_view key) {
  pool_.recycle();
  headers_.clear();
  append_properties(headers_, message, all_properties_ ? kAllProperties : kCommonProperties);
  const auto* properties = drivers::amqp::decode_properties(pool_, message.encoded_properties);
  const auto flags = properties ? properties->_flags : 0;
  if (all_properties_ && flags & AMQP_BASIC_PRIORITY_FLAG)
    core::append_header(headers_, {kPriorityHeader, std::to_string(properties->priority), core::HeaderType::integer});
  if (flags & AMQP_BASIC_HEADERS_FLAG) {
    for (const auto& entry : std::span(properties->headers.entries, properties->headers.num_entries)) {
      auto header = header_of(entry, text_);
      if (header.type == core::HeaderType::bytes &&
          std::ranges::count(kCommonProperties, header.name, &TextProperty::header) > 0)
        header.type = core::HeaderType::opaque;
      if (is_delivery_counter(header.name) || is_broker_instruction(header)) continue;
      core::append_header(headers_, header);
      if (header.type == core::HeaderType::json && altered_header_.empty() && !has_only_utf8(entry.value))
        altered_header_ = header.name;
    }
  }
  auto record = record_with(message, key, headers_);
  if (message.timestamp > 0 && message.timestamp < seconds_of(core::Timestamp::max()))
    record.event_time += std::chrono::seconds(message.timestamp);
  return record;
}

core::Record RecordDecoder::stable_form_of(const Message& message, std::string_view key) {
  stable_headers_.clear();
  append_properties(stable_headers_, message, kCommonProperties);
  for (const auto& [name, value] : message.headers) {
    if (is_delivery_counter(name)) continue;
    if (const auto* text = std::get_if<std::string>(&value)) core::append_header(stable_headers_, {name, *text});
    else if (const auto* number = std::get_if<std::int64_t>(&value))
      core::append_header(stable_headers_, {name, std::to_string(*number)});
    else core::append_header(stable_headers_, {name, std::get<bool>(value) ? "true" : "false"});
  }
  return record_with(message, key, stable_headers_);
}

core::Result<amqp_basic_properties_t> PropertyEncoder::properties_of(const core::Outgoing& outgoing) {
  const auto& record = outgoing.record;
  pool_.recycle();
  entries_.clear();
  const auto add_header = [this](const core::Header& header) {
    entries_.push_back({bytes_of(header.name), field_of(header, pool_)});
  };

  amqp_basic_properties_t properties{};
  properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_MESSAGE_ID_FLAG | AMQP_BASIC_TIMESTAMP_FLAG;
  properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
  properties.message_id = bytes_of(outgoing.id);
  properties.timestamp =
      static_cast<std::uint64_t>(seconds_of(record.event_time > core::Timestamp{} ? record.event_time
                                                                                  : outgoing.accepted_at));
  content_type_ = drivers::wire::type_of(record);
  if (content_type_.size() > kMaxShortString) {
    add_header({"content-type", content_type_});
  } else {
    properties.content_type = bytes_of(content_type_);
    properties._flags |= AMQP_BASIC_CONTENT_TYPE_FLAG;
  }

  for (const auto& header : record.headers) {
    if (header.name.size() > kMaxShortString)
      return core::invalid_argument("the name of an AMQP header must have at most 255 bytes");
    if (!set_property(properties, header)) add_header(header);
  }
  if (view_of(properties.message_id) != outgoing.id) {
    std::erase_if(entries_, [](const auto& entry) { return view_of(entry.key) == kIdHeader; });
    add_header({kIdHeader, outgoing.id});
  }
  if (!entries_.empty()) {
    properties.headers = {static_cast<int>(entries_.size()), entries_.data()};
    properties._flags |= AMQP_BASIC_HEADERS_FLAG;
  }
  return properties;
}

}  // namespace flexi::connectors::amqp
