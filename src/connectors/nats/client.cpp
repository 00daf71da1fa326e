// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/client.hpp"

#include <utility>

#include "connectors/nats/credentials.hpp"
#include "core/error_codes.hpp"
#include "core/message_id.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::nats {

using core::Result;

namespace {

constexpr std::chrono::seconds kPingAfter{5}, kPongTimeout{10};

}  // namespace

Result<void> Client::connect(Clock::time_point deadline, const std::function<bool()>& interrupted) {
  std::string causes;
  auto untried = static_cast<int>(server_.hosts.size());
  for (const auto& host : server_.hosts) {
    socket_.emplace(interrupted);
    const auto now = Clock::now();
    auto connected = handshake(host, now + (deadline - now) / untried--);
    if (connected || connected.error().kind != core::ErrorKind::unavailable) return connected;
    const auto cause = core::without_subject(connected.error().message, server_.name);
    causes.append(causes.empty() ? "" : "; ").append(host).append(": ").append(cause);
  }
  return drivers::unreachable(server_.name, causes);
}

Result<void> Client::handshake(const std::string& host, Clock::time_point deadline) {
  has_info_ = false;
  FLEXI_TRY(socket_->connect(host, deadline));
  FLEXI_TRY(expect(deadline));
  if (!has_info_) return failure("the server does not speak the NATS protocol");
  if (server_.secure || tls_required_) {
    FLEXI_TRY(auto tls, runtime::net::Tls::make(runtime::net::Tls::End::client, server_.options.files, {},
                                                runtime::LogSink::none()));
    FLEXI_TRY(socket_->start_tls(std::move(tls), deadline));
  }
  FLEXI_TRY(const auto options, connect_options());
  output().append("CONNECT ").append(options).append("\r\n");
  return flush(deadline);
}

/// INFO comes again when the account has a smaller limit, or the configuration is reloaded.
Result<void> Client::read_info(std::string_view json) {
  FLEXI_TRY(const auto info, runtime::JsonObject::parse(json));
  FLEXI_TRY(const auto max_payload, info.integer("max_payload"));
  FLEXI_TRY(const auto tls_required, info.boolean("tls_required"));
  FLEXI_TRY(const auto nonce, info.string("nonce"));
  max_message_bytes_ = static_cast<std::size_t>(max_payload > 0 ? *max_payload : INT32_MAX);
  tls_required_ = tls_required.value_or(false);
  nonce_ = nonce.value_or("");
  return core::ok();
}

Result<std::string> Client::connect_options() const {
  runtime::JsonWriter json;
  json.begin_object()
      .field("name", "flexiconnect")
      .field("lang", "C++")
      .field("protocol", 1)
      .field("verbose", false)
      .field("pedantic", false);
  json.field("headers", true).field("no_responders", true).field("tls_required", server_.secure || tls_required_);
  if (!server_.password.empty()) json.field("user", server_.user).field("pass", server_.password);
  else if (!server_.user.empty()) json.field("auth_token", server_.user);
  if (const auto& file = server_.options.credentials_file; !file.empty()) {
    FLEXI_TRY(const auto login, sign_login(file, nonce_));
    json.field("jwt", login.jwt).field("sig", login.signature);
  }
  return json.end_object().take();
}

std::uint64_t Client::subscribe(std::string_view subject, std::string_view queue_group) {
  output()
      .append("SUB ")
      .append(subject)
      .append(" ")
      .append(queue_group)
      .append(" ")
      .append(std::to_string(++last_subscription_))
      .append("\r\n");
  return last_subscription_;
}

void Client::unsubscribe(std::uint64_t subscription) {
  output().append("UNSUB ").append(std::to_string(subscription)).append("\r\n");
}

Client::Inbox Client::open_inbox(std::string_view wildcard) {
  const auto subject = "_INBOX." + core::MessageId::generate().str();
  return {subject, subscribe(subject + std::string(wildcard))};
}

Result<const Frame*> Client::next_buffered() {
  for (;;) {
    auto rest = socket_->input();
    const auto parsed = parse_frame(rest, frame_);
    if (parsed == Parse::incomplete) return static_cast<const Frame*>(nullptr);
    if (parsed == Parse::invalid) return failure("the server does not speak the NATS protocol");
    socket_->consume(socket_->input().size() - rest.size());
    switch (frame_.type) {
      case Frame::Type::message:
      case Frame::Type::pong: return &frame_;
      case Frame::Type::error: return classify(frame_.payload);
      case Frame::Type::ping: output() += "PONG\r\n"; break;
      case Frame::Type::ok: break;
      case Frame::Type::info:
        if (!read_info(frame_.payload)) return failure("the server sent an invalid INFO");
        if (!std::exchange(has_info_, true)) return &frame_;
    }
  }
}

Result<const Frame*> Client::next(Clock::time_point deadline) {
  for (;;) {
    auto frame = next_buffered();
    if (!frame || frame.value()) return frame;
    const auto received = socket_->receive(deadline);
    if (!received) return failure(received.error().message);
    if (!received.value()) return frame;
    last_input_ = Clock::now();
    pinged_at_.reset();
  }
}

Result<const Frame*> Client::expect(Clock::time_point deadline) {
  auto frame = next(deadline);
  if (frame && !frame.value()) return failure("the server did not reply in time");
  return frame;
}

Result<void> Client::keep_alive() {
  const auto now = Clock::now();
  if (pinged_at_ && now - *pinged_at_ > kPongTimeout) return failure("the server does not reply to pings");
  if (!pinged_at_ && now - last_input_ > kPingAfter) {
    ping();
    pinged_at_ = now;
  }
  return core::ok();
}

Result<void> Client::flush(Clock::time_point deadline) {
  ping();
  for (;;) {
    FLEXI_TRY(const auto* frame, expect(deadline));
    if (frame->type == Frame::Type::pong) return core::ok();
  }
}

Result<std::optional<std::string>> Client::request(std::string_view subject, std::string_view payload,
                                                   Clock::time_point deadline) {
  if (replies_.subject.empty()) replies_ = open_inbox(".*");
  const auto reply_subject = replies_.subject + "." + std::to_string(++last_request_);
  append_publish(output(), subject, reply_subject, {}, payload);
  for (;;) {
    FLEXI_TRY(const auto* frame, expect(deadline));
    if (frame->subject == reply_subject)
      return frame->status().empty() ? std::optional<std::string>(frame->payload) : std::nullopt;
  }
}

core::Error Client::classify(std::string_view server_error) const {
  const std::string text(server_error);
  if (text.starts_with("'Permissions Violation"))
    return core::permission_denied(server_.name + ": the login lacks a permission: " + text);
  if (text.starts_with("'Authorization Violation"))
    return core::unauthenticated(server_.name + " refuses the login: " + text);
  return failure("the server closed the connection: " + text);
}

}  // namespace flexi::connectors::nats
