// SPDX-License-Identifier: Apache-2.0
// What RabbitMQ says over a Connection, frame by frame, for those who use it.
#include <charconv>

#include "drivers/amqp/connection.hpp"

namespace flexi::drivers::amqp {

using core::Result;

namespace {

constexpr std::uint16_t kLeastMajor = 3, kLeastMinor = 10;

std::string_view text_of(const amqp_table_t& table, std::string_view name) {
  for (int i = 0; i < table.num_entries; ++i)
    if (view_of(table.entries[i].key) == name && table.entries[i].value.kind == AMQP_FIELD_KIND_UTF8)
      return view_of(table.entries[i].value.value.bytes);
  return {};
}

core::Error closed_error(std::uint16_t code, std::string_view text, const Endpoint& endpoint) {
  const auto detail = endpoint.authority() + ": " + std::string(text);
  if (code == 403) return core::unavailable("RabbitMQ refuses the user name or password", detail);
  if (code == 530) return core::unavailable("RabbitMQ has no such virtual host, or not for this user", detail);
  if (code == 320) return core::unavailable("RabbitMQ is stopping", detail);
  return core::unavailable("RabbitMQ closed the connection", detail);
}

MethodReply reply_of(amqp_method_number_t method, const void* decoded) {
  MethodReply reply;
  if (method == AMQP_QUEUE_DECLARE_OK_METHOD) {
    auto& m = *static_cast<const amqp_queue_declare_ok_t*>(decoded);
    reply.name = view_of(m.queue);
    reply.messages = m.message_count;
    reply.consumers = m.consumer_count;
  } else if (method == AMQP_BASIC_CONSUME_OK_METHOD) {
    reply.name = view_of(static_cast<const amqp_basic_consume_ok_t*>(decoded)->consumer_tag);
  } else if (method == AMQP_QUEUE_DELETE_OK_METHOD) {
    reply.messages = static_cast<const amqp_queue_delete_ok_t*>(decoded)->message_count;
  } else if (method == AMQP_QUEUE_PURGE_OK_METHOD) {
    reply.messages = static_cast<const amqp_queue_purge_ok_t*>(decoded)->message_count;
  }
  return reply;
}

}  // namespace

Result<void> Connection::check_server(const amqp_table_t& properties) {
  const auto product = text_of(properties, "product");
  version_ = text_of(properties, "version");
  unsigned major = 0, minor = 0;
  const char* const end = version_.data() + version_.size();
  auto first = std::from_chars(version_.data(), end, major);
  if (first.ec == std::errc() && first.ptr != end) std::from_chars(first.ptr + 1, end, minor);
  if (product == "RabbitMQ" && (major > kLeastMajor || (major == kLeastMajor && minor >= kLeastMinor)))
    return core::ok();
  return core::unavailable("RabbitMQ 3.10 or later is required, but the server is " +
                           (product.empty() ? "something else" : std::string(product)) + " " + version_);
}

void Connection::take(const Frame& frame) {
  if (frame.type == AMQP_FRAME_HEARTBEAT) return;
  const auto found = channels_.find(frame.channel);
  if (found == channels_.end()) return;
  auto& channel = found->second;
  if (frame.type == AMQP_FRAME_METHOD) return take_method(channel, frame.channel, frame.payload);
  if (channel.content == Channel::Content::none) return;
  auto& message = channel.delivery.message;
  if (frame.type == AMQP_FRAME_HEADER) {
    auto header = decode_content_header(pool_, frame.payload);
    if (!header) return fail(core::unavailable("the server is not RabbitMQ", header.error().message));
    message = std::move(header).value();
    if (channel.user && channel.user->needs_encoded_properties()) message.encoded_properties = frame.payload;
    channel.missing = message.body_bytes;
    channel.has_header = true;
  } else if (channel.has_header) {
    if (frame.payload.size() > channel.missing)
      return fail(core::unavailable("the server is not RabbitMQ", "a body is longer than announced"));
    channel.missing -= frame.payload.size();
    // One byte more than is allowed shows that it is too long; the rest is not kept.
    const auto limit = static_cast<std::size_t>(options_.max_body_bytes);
    if (message.body_bytes <= limit) message.body.reserve(message.body_bytes);
    message.body.append(frame.payload.substr(0, limit - std::min(limit, message.body.size())));
  }
  if (channel.has_header && channel.missing == 0) content_complete(channel);
}

void Connection::content_complete(Channel& channel) {
  const auto content = std::exchange(channel.content, Channel::Content::none);
  channel.has_header = false;
  auto delivery = std::exchange(channel.delivery, {});
  if (!channel.user) return;
  if (content == Channel::Content::delivery) channel.user->on_delivery(std::move(delivery));
  else if (content == Channel::Content::got) channel.user->on_got(std::move(delivery));
  else
    channel.user->on_return(channel.return_code, std::move(channel.return_text), std::move(delivery.routing_key),
                            std::move(delivery.message));
}

void Connection::answer(Channel& channel, const Result<MethodReply>& reply) {
  if (channel.waiting.empty()) return;
  auto on_reply = std::move(channel.waiting.front());
  channel.waiting.pop_front();
  channel.waits_since = std::chrono::steady_clock::now();
  on_reply(reply);
}

void Connection::take_method(Channel& channel, std::uint16_t number, std::string_view payload) {
  amqp_method_number_t method = 0;
  auto decoded = decode_method(pool_, payload, method);
  if (!decoded) return fail(core::unavailable("the server is not RabbitMQ", decoded.error().message));
  if (number == 0) return take_connection_method(method, decoded.value());
  switch (method) {
    case AMQP_BASIC_DELIVER_METHOD: {
      auto& m = *static_cast<amqp_basic_deliver_t*>(decoded.value());
      channel.content = Channel::Content::delivery;
      channel.delivery = {m.delivery_tag,
                          m.redelivered != 0,
                          std::string(view_of(m.consumer_tag)),
                          std::string(view_of(m.routing_key)),
                          {}};
      return;
    }
    case AMQP_BASIC_GET_OK_METHOD: {
      auto& m = *static_cast<amqp_basic_get_ok_t*>(decoded.value());
      channel.content = Channel::Content::got;
      channel.delivery = {m.delivery_tag, m.redelivered != 0, {}, std::string(view_of(m.routing_key)), {}};
      return;
    }
    case AMQP_BASIC_GET_EMPTY_METHOD:
      if (channel.user) channel.user->on_got(std::nullopt);
      return;
    case AMQP_BASIC_RETURN_METHOD: {
      auto& m = *static_cast<amqp_basic_return_t*>(decoded.value());
      channel.content = Channel::Content::returned;
      channel.return_code = m.reply_code;
      channel.return_text = view_of(m.reply_text);
      channel.delivery = {};
      channel.delivery.routing_key = view_of(m.routing_key);
      return;
    }
    case AMQP_BASIC_ACK_METHOD: {
      auto& m = *static_cast<amqp_basic_ack_t*>(decoded.value());
      if (channel.user) channel.user->on_confirm(m.delivery_tag, m.multiple != 0, true);
      return;
    }
    case AMQP_BASIC_NACK_METHOD: {
      auto& m = *static_cast<amqp_basic_nack_t*>(decoded.value());
      if (channel.user) channel.user->on_confirm(m.delivery_tag, m.multiple != 0, false);
      return;
    }
    case AMQP_BASIC_CANCEL_METHOD:
      if (channel.user)
        channel.user->on_consumer_cancelled(std::string(view_of(static_cast<amqp_basic_cancel_t*>(decoded.value())
                                                                    ->consumer_tag)));
      return;
    case AMQP_CHANNEL_CLOSE_METHOD: {
      auto& m = *static_cast<amqp_channel_close_t*>(decoded.value());
      MethodReply refusal{.code = m.reply_code, .text = std::string(view_of(m.reply_text))};
      amqp_channel_close_ok_t ok{};
      send(number, AMQP_CHANNEL_CLOSE_OK_METHOD, &ok);
      channel.open = false;
      // The first that waits is the one that was refused; those behind it were thrown away unread.
      answer(channel, refusal);
      while (!channel.waiting.empty()) answer(channel, core::unavailable("RabbitMQ closed the channel", refusal.text));
      if (channel.user) channel.user->on_channel_closed(refusal);
      return;
    }
    case AMQP_CHANNEL_FLOW_METHOD: return;
    default: break;
  }
  answer(channel, reply_of(method, decoded.value()));
}

void Connection::take_connection_method(amqp_method_number_t method, void* decoded) {
  auto& channel = channels_[0];
  switch (method) {
    case AMQP_CONNECTION_START_METHOD:
      server_ = check_server(static_cast<amqp_connection_start_t*>(decoded)->server_properties);
      return answer(channel, MethodReply{});
    case AMQP_CONNECTION_TUNE_METHOD: {
      auto& m = *static_cast<amqp_connection_tune_t*>(decoded);
      tuned_channels_ = m.channel_max;
      tuned_heartbeat_ = m.heartbeat;
      if (m.frame_max >= 4096) frame_max_ = std::min<std::size_t>(frame_max_, m.frame_max);
      return answer(channel, MethodReply{});
    }
    case AMQP_CONNECTION_BLOCKED_METHOD:
      blocked_ = view_of(static_cast<amqp_connection_blocked_t*>(decoded)->reason);
      if (blocked_.empty()) blocked_ = "an alarm";
      if (user_) user_->on_blocked(blocked_);
      return;
    case AMQP_CONNECTION_UNBLOCKED_METHOD:
      blocked_.clear();
      if (user_) user_->on_unblocked();
      return;
    case AMQP_CONNECTION_CLOSE_METHOD: {
      auto& m = *static_cast<amqp_connection_close_t*>(decoded);
      closed_ = Closed{m.reply_code, std::string(view_of(m.reply_text)),
                       static_cast<amqp_method_number_t>(m.class_id) << 16 | m.method_id};
      return fail(closed_error(m.reply_code, view_of(m.reply_text), endpoint_));
    }
    default: return answer(channel, MethodReply{});
  }
}

}  // namespace flexi::drivers::amqp
