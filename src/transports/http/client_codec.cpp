// SPDX-License-Identifier: Apache-2.0
#include "transports/http/client_codec.hpp"

#include <charconv>

#include "core/account_actions.hpp"
#include "core/hops.hpp"
#include "core/timestamp.hpp"
#include "core/stored_reason.hpp"
#include "drivers/wire/body_text.hpp"
#include "drivers/wire/caller.hpp"
#include "drivers/wire/json_codec.hpp"
#include "drivers/wire/service_answer.hpp"
#include "drivers/wire/text_answer.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/gzip.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "runtime/url/percent_coding.hpp"
#include "transports/driver_names.hpp"
#include "transports/http/response.hpp"
#include "transports/http/routes.hpp"

namespace flexi::transports::http {

namespace bhttp = boost::beast::http;
namespace actions = core::actions;

namespace {

void append_path(std::string& out, std::string_view action) {
  if (action == actions::kLog) {
    out += "/log";
  } else if (action == actions::kAuth) {
    out += "/authenticate";
  } else if (action == actions::kMail) {
    out += "/send";
  } else {
    out.append("/actions/").append(runtime::percent_encode(action));
  }
}

void header(std::string& out, std::string_view name, std::string_view value) { out.append(name).append(": ").append(value).append("\r\n"); }

std::string text_of(boost::beast::string_view value) { return {value.data(), value.size()}; }

void read_headers(const bhttp::response<bhttp::string_body>& message, core::Reply& reply) {
  reply.way = text_of(message["X-Flexi-Way"]);
  reply.duplicate = message["X-Flexi-Duplicate"] == "true";
  reply.token = text_of(message["X-Flexi-Token"]);
  reply.remarks = text_of(message["X-Flexi-Remarks"]);
}

}  // namespace

void append_request(std::string& out, const PeerHeader& peer, const core::Request& request, const core::CallContext& context) {
  const auto body = payload_to_json(request.payload);
  out += "POST ";
  if (peer.foreign()) out += peer.target;
  else append_path(out, request.action);
  out += " HTTP/1.1\r\n";
  header(out, "Host", peer.host);
  header(out, "Content-Type", kJsonType);
  header(out, "Content-Length", std::to_string(body.size()));
  if (!request.id.empty()) header(out, "X-Flexi-Id", request.id.str());
  if (peer.foreign()) {
    header(out, "Accept", kJsonType);
    header(out, "X-Flexi-Action", request.action);
    const auto caller = split_caller(context.caller);
    if (!caller.name.empty()) header(out, "X-Flexi-Caller", caller.name);
    if (!caller.email.empty()) header(out, "X-Flexi-Caller-Email", caller.email);
    if (!caller.roles.empty()) header(out, "X-Flexi-Caller-Roles", caller.roles);
  }
  if (request.id_from_caller || (peer.foreign() && !request.id.empty())) header(out, "Idempotency-Key", request.id.str());
  if (request.ack) header(out, "X-Flexi-Ack", core::to_string(*request.ack));
  header(out, "X-Flexi-Timeout-Ms", std::to_string(context.remaining().count()));
  if (request.accepted_at != core::Timestamp{}) header(out, "X-Flexi-Accepted-At", core::to_rfc3339(request.accepted_at));
  if (!peer.foreign()) {
    if (request.via != core::Via::automatic) header(out, "X-Flexi-Via", core::to_string(request.via));
    if (!context.hops.empty() && core::may_be_hops(context.hops)) header(out, "X-Flexi-Hops", context.hops);
    if (!peer.process_key.empty()) header(out, "X-Flexi-Process-Key", peer.process_key);
    if (core::needs_client_address(request.action) && !context.client.empty()) header(out, "X-Flexi-Client", context.client);
  }
  if (context.trace.valid()) header(out, "traceparent", context.trace.to_traceparent());
  if (!peer.token.empty() && needs_admin_token(request, context)) header(out, "Authorization", "Bearer " + peer.token);
  out += "\r\n";
  out += body;
}

namespace {

/// Seconds, or a date, which is meant by the clock that it comes from. Source: RFC 9110 section 10.2.3
std::optional<std::chrono::milliseconds> read_retry_after(const std::string& after, const std::string& date) {
  unsigned seconds = 0;
  const auto* last = after.data() + after.size();
  if (const auto [end, ec] = std::from_chars(after.data(), last, seconds); ec == std::errc() && end == last && !after.empty()) return std::chrono::seconds(seconds);
  if (!after.empty() && after.find_first_not_of("0123456789") == after.npos) return std::chrono::seconds(UINT32_MAX);
  const auto then = read_http_date(after);
  if (!then) return std::nullopt;
  return std::chrono::seconds(std::max<std::time_t>(*then - read_http_date(date).value_or(std::time(nullptr)), 0));
}

core::Error read_failure(const bhttp::response<bhttp::string_body>& message, const core::Result<Envelope>& envelope) {
  const auto status = static_cast<int>(message.result_int());
  core::Error error;
  const auto named = core::error_kind_from(text_of(message["X-Flexi-Error"]));
  error.kind = named.value_or(kind_of_status(status));
  error.message = envelope ? envelope.value().message : std::string();
  if (error.message.empty()) error.message = core::describe_status("the service", status);
  // A server that closes with its 503 is the one that goes, not what it serves; a proxy's 502 to 504 carries no kind.
  error.answered = named ? *named != core::ErrorKind::unavailable || message.keep_alive() : status < 502 || status > 504;
  // What another program's failure left behind can't be known.
  error.sent = message["X-Flexi-Sent"] == "maybe" || (!named && status >= 500) ? core::Sent::maybe : core::Sent::no;
  error.declined = named ? message["X-Flexi-Declined"] == "true" : status == 429 || status == 503;
  error.retry_after = read_retry_after(text_of(message[bhttp::field::retry_after]), text_of(message[bhttp::field::date]));
  return error;
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == text.npos; }

/// Whether the type names a format of bytes, such as a PDF or an image, which must not be decoded as text.
bool is_binary_type(std::string_view content_type, std::string_view body) {
  constexpr std::string_view kTextEndings[] = {"json", "/xml", "+xml", "yaml", "javascript", "urlencoded"};
  const auto type = runtime::without_case(content_type.substr(0, content_type.find_first_of("; ")));
  // Servers also send this one if the program has named no type.
  if (type == "application/octet-stream") return !runtime::is_utf8(body) || body.contains('\0');
  const auto ends_type = [&type](std::string_view ending) { return type.ends_with(ending); };
  return type.contains('/') && !type.starts_with("text/") && std::ranges::none_of(kTextEndings, ends_type);
}

core::Reply binary_answer(std::string_view body, std::string_view content_type) {
  runtime::JsonWriter json;
  json.begin_object().field("content_type", content_type).field("base64", runtime::base64_encode(body));
  return {.message = "done", .data = json.end_object().take(), .remarks = std::string(drivers::wire::kTextAnswer)};
}

core::Error undecodable_answer(const core::Error& cause) {
  auto error = core::internal("the service's answer cannot be decoded", cause.message);
  error.sent = core::Sent::maybe;
  return error;
}

/// The body of a 2xx that is not JSON.
/// @param text as body_text() has decoded it
core::Result<core::Reply> read_other_answer(const bhttp::response<bhttp::string_body>& message, const core::Result<std::string_view>& text, std::size_t max_bytes) {
  const auto type = text_of(message[bhttp::field::content_type]), encoding = text_of(message[bhttp::field::content_encoding]);
  const bool is_packed = !encoding.empty() && encoding != "identity";
  if (is_binary_type(type, is_packed && text ? text.value() : std::string_view(message.body()))) {
    if (!is_packed) return binary_answer(message.body(), type);
    const auto bytes = runtime::gunzip(message.body(), max_bytes);
    if (!bytes) return undecodable_answer(bytes.error());
    return binary_answer(bytes.value(), type);
  }
  if (!text) return undecodable_answer(text.error());  // it may say "error":true
  FLEXI_TRY(auto reply, drivers::wire::read_text_answer(text.value()));
  if (reply.data.empty()) return binary_answer(text.value(), type);  // in an unknown charset
  return reply;
}

}  // namespace

core::Result<core::Reply> read_foreign_reply(const bhttp::response<bhttp::string_body>& message, std::size_t max_bytes, Peer peer) {
  const auto status = static_cast<int>(message.result_int());
  std::string buffer;
  const auto text = body_text(message.body(), text_of(message[bhttp::field::content_type]), text_of(message[bhttp::field::content_encoding]), max_bytes, buffer);
  const std::string_view body = text ? text.value() : std::string_view(message.body());
  auto envelope = read_envelope(body);
  const bool ours = envelope && envelope.value().has_error;
  const auto with_answer = [&](core::Error error) {
    constexpr std::size_t kKeptBodyBytes = 1024;
    if (peer == Peer::webhook) error.status = status, error.detail = body.substr(0, kKeptBodyBytes);
    // Text with a 5xx is a proxy's page or a stack trace, which is not meant for callers.
    else if (status / 100 == 4 || runtime::is_json(body)) error.answer = answer_of(body, error.message);
    return error;
  };
  if (status < 200 || status >= 300) return with_answer(read_failure(message, envelope));
  core::Reply reply;
  if (ours) {
    if (envelope.value().error) {
      // The service says so itself, whatever the status: it has seen the request.
      auto error = core::internal(envelope.value().message.empty() ? "the service answered an error" : envelope.value().message);
      error.sent = core::Sent::maybe;
      return with_answer(std::move(error));
    }
    reply.message = std::move(envelope.value().message);
    reply.data = std::move(envelope.value().data);
    reply.next = std::move(envelope.value().next);
    reply.extra = extra_of(body);
    if (reply.message.empty() && reply.data.empty() && !is_envelope(body)) reply.data = body;  // its `message` is not a string
  } else if (runtime::is_json(body)) {
    reply.data = body;
  } else if (!is_blank(body) && peer != Peer::webhook) {
    FLEXI_TRY(reply, read_other_answer(message, text, max_bytes));
  }
  if (reply.message.empty()) reply.message = "done";
  reply.duplicate = message["X-Flexi-Duplicate"] == "true";
  return reply;
}

core::Result<core::Reply> read_reply(const bhttp::response<bhttp::string_body>& message) {
  const auto status = static_cast<int>(message.result_int());
  auto envelope = read_envelope(message.body());
  if (status >= 200 && status < 300) {
    if (!envelope || envelope.value().error) return core::internal("the service's answer was not understood", message.body().substr(0, 200));
    core::Reply reply;
    reply.message = std::move(envelope.value().message);
    reply.data = std::move(envelope.value().data);
    reply.next = std::move(envelope.value().next);
    read_headers(message, reply);
    return reply;
  }
  auto error = read_failure(message, envelope);
  if (envelope && !runtime::text_of_field(message.body(), "code").empty()) error.answer = answer_of(message.body(), error.message);
  return error;
}

bool is_interim(const bhttp::response<bhttp::string_body>& message) {
  return message.result_int() / 100 == 1 && message.result() != bhttp::status::switching_protocols;
}

bool is_event_stream(const bhttp::response<bhttp::string_body>& message) {
  return message.result_int() == 200 && message[bhttp::field::content_type].starts_with("text/event-stream");
}

core::Reply read_stream_head(const bhttp::response<bhttp::string_body>& message) {
  core::Reply reply;
  reply.message = "ok";
  read_headers(message, reply);
  return reply;
}

}  // namespace flexi::transports::http
