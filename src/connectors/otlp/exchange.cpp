// SPDX-License-Identifier: Apache-2.0
#include "connectors/otlp/exchange.hpp"

#include <openssl/crypto.h>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/endian/conversion.hpp>

#include "connectors/otlp/records.hpp"
#include "core/bytes.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/gzip.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::otlp {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr std::string_view kHttpPath = "/v1/logs",
                           kGrpcPath = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
constexpr std::string_view kJsonType = "application/json", kProtobufType = "application/x-protobuf";
constexpr std::size_t kGrpcPrefixBytes = 5;

bool has_token(std::string_view authorization, std::string_view token) {
  const auto given = runtime::trimmed(authorization.substr(std::min<std::size_t>(7, authorization.size())));
  return runtime::in_lower_case(authorization.substr(0, 7)) == "bearer " && given.size() == token.size() &&
         CRYPTO_memcmp(given.data(), token.data(), token.size()) == 0;
}

Answer refusal_of(const core::Error& error) {
  return {error.kind == core::ErrorKind::overloaded ? 413 : 400, error.message};
}

}  // namespace

void Request::set_header(std::string_view name, std::string_view value) {
  if (name == ":method") method = value;
  else if (name == ":path") path = runtime::without_query(value);
  else if (name == "content-type")
    content_type = runtime::in_lower_case(runtime::trimmed(value.substr(0, value.find(';'))));
  else if (name == "content-encoding" || name == "grpc-encoding") encoding = runtime::in_lower_case(value);
  else if (name == "authorization") authorization = value;
}

std::pair<std::string, std::string_view> Answer::body_for(const Request& request) const {
  if (request.content_type != kProtobufType)
    return {message.empty() ? "{}" : runtime::JsonWriter().begin_object().field("message", message).end_object().take(),
            kJsonType};
  std::string status_message;  // google.rpc.Status, whose field 2 is the message
  if (!message.empty()) core::append_sized(status_message.assign("\x12"), message);
  return {status_message, kProtobufType};
}

std::optional<Answer> Exchanges::check_head(const Request& request) const {
  if (!options_.token.empty() && !has_token(request.authorization, options_.token))
    return Answer{401, "send the token as Authorization: Bearer TOKEN"};
  if (request.path != (request.is_grpc() ? kGrpcPath : kHttpPath))
    return Answer{404, "this address takes only logs, at /v1/logs or by gRPC"};
  if (request.method != "POST") return Answer{405, "use POST"};
  if (!request.is_grpc() && request.content_type != kJsonType && request.content_type != kProtobufType)
    return Answer{415, "Content-Type must be application/x-protobuf or application/json"};
  if (const auto& name = request.encoding; !name.empty() && name != "identity" && name != "gzip" && name != "deflate")
    return Answer{415, "the compression must be gzip or none"};
  if (request.is_too_large) return Answer{413, "the request has more than max_body_bytes: send smaller batches"};
  return std::nullopt;
}

core::Result<std::string> Exchanges::decoded_body(Request& request) const {
  auto body = std::exchange(request.body, {});
  bool is_compressed = !request.encoding.empty() && request.encoding != "identity";
  if (request.is_grpc()) {
    if (body.size() < kGrpcPrefixBytes ||
        boost::endian::load_big_u32(reinterpret_cast<unsigned char*>(body.data()) + 1) !=
            body.size() - kGrpcPrefixBytes)
      return core::invalid_argument("the call must have exactly one message");
    is_compressed = body.front() != 0;
    body.erase(0, kGrpcPrefixBytes);
  }
  if (!is_compressed) return body;
  auto plain = runtime::gunzip(body, max_body_bytes());
  if (plain) return plain;
  if (plain.error().kind == core::ErrorKind::overloaded)
    return core::overloaded("the request has more than max_body_bytes when decompressed: send smaller batches");
  return core::invalid_argument("the body cannot be decompressed");
}

asio::awaitable<Answer> Exchanges::handle(Request& request, std::string_view sender) {
  if (auto refusal = check_head(request)) co_return std::move(*refusal);
  // push() would block all connections.
  for (const auto until = std::chrono::steady_clock::now() + 2s;
       intake_.capacity() == 0 && !intake_.stopping() && std::chrono::steady_clock::now() < until;)
    co_await pause();
  if (intake_.capacity() == 0 || intake_.stopping())
    co_return Answer{503, "the flow is full or stopping: try again later"};
  {
    const auto body = decoded_body(request);
    if (!body) co_return refusal_of(body.error());
    const auto records =
        read_records(body.value(), request.content_type == kJsonType ? Encoding::json : Encoding::protobuf,
                     options_.format == "text");
    if (!records) co_return refusal_of(records.error());
    // One batch, so that a request is stored in full or not at all. Only a limit of `copy` divides it.
    std::size_t count = 0;
    for (bool has_room = true; has_room && count < records.value().size(); ++count)
      has_room = intake_.add({.value = records.value()[count]}, {.sender = sender}) || !intake_.stopping();
    if (count == 0) co_return Answer();
    if (!intake_.push() || count < records.value().size())
      co_return Answer{503, "the flow is stopping: try again later"};
    added_ += count;
  }
  for (const auto needed = added_; intake_.committed_count() < needed;) co_await pause();
  co_return Answer();
}

asio::awaitable<void> Exchanges::pause() {
  const auto timer = waiting_.emplace(waiting_.end(), co_await asio::this_coro::executor, 100ms);
  boost::system::error_code ignored;
  co_await timer->async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  waiting_.erase(timer);
}

bool Exchanges::await_commits() {
  if (waiting_.empty()) return false;
  const auto committed = intake_.committed_count();
  if (std::exchange(seen_committed_, committed) == committed && !intake_.wait_committed(committed + 1, 2ms))
    return true;
  for (auto& timer : waiting_) timer.cancel();
  return true;
}

}  // namespace flexi::connectors::otlp
