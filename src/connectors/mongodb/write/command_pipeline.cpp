// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/command_pipeline.hpp"

#include <netdb.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include "connectors/mongodb/write/write_options.hpp"
#include "drivers/mongo/libmongoc.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
namespace driver = drivers::mongo;

namespace {

using OwnedStream = std::unique_ptr<mongoc_stream_t, driver::Destroy<driver::mongoc_stream_destroy>>;
using ReplyDeadline = std::chrono::steady_clock::time_point;

constexpr std::int32_t kDialMillis = 1'500;
constexpr int kMaxTimeouts = 4;
constexpr std::uint32_t kOpMsg = 2013, kChecksumPresent = 1;

static_assert(std::endian::native == std::endian::little);
struct [[gnu::packed]] MessageHeader {
  std::uint32_t length = 0, request_id = 0, response_to = 0, op_code = kOpMsg, flags = 0;
  std::uint8_t section_kind = 0;
};

OwnedStream dial(const mongoc_host_list_t& host) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.host, std::to_string(host.port).c_str(), &hints, &found) != 0) return nullptr;
  const std::unique_ptr<addrinfo, driver::Destroy<::freeaddrinfo>> addresses(found);
  for (const auto* each = found; each; each = each->ai_next) {
    auto* socket = driver::mongoc_socket_new(each->ai_family, each->ai_socktype, each->ai_protocol);
    if (!socket) continue;
    OwnedStream stream(driver::mongoc_stream_socket_new(socket));
    const auto deadline_micros = bson_get_monotonic_time() + std::int64_t{kDialMillis} * 1000;
    if (driver::mongoc_socket_connect(socket, each->ai_addr, each->ai_addrlen, deadline_micros) == 0) return stream;
  }
  return nullptr;
}

/// The handshake verifies the certificate and the host's name.
OwnedStream start_tls(OwnedStream plain, const mongoc_uri_t* uri, const char* host, bson_error_t* error) {
  const auto text = [uri](const char* name) { return driver::mongoc_uri_get_option_as_utf8(uri, name, nullptr); };
  const auto flag = [uri](const char* name) { return driver::mongoc_uri_get_option_as_bool(uri, name, false); };
  // The public options cannot express these.
  if (flag(MONGOC_URI_TLSDISABLEOCSPENDPOINTCHECK) || flag(MONGOC_URI_TLSDISABLECERTIFICATEREVOCATIONCHECK))
    return nullptr;
  mongoc_ssl_opt_t options{};
  options.pem_file = text(MONGOC_URI_TLSCERTIFICATEKEYFILE);
  options.pem_pwd = text(MONGOC_URI_TLSCERTIFICATEKEYFILEPASSWORD);
  options.ca_file = text(MONGOC_URI_TLSCAFILE);
  options.weak_cert_validation = flag(MONGOC_URI_TLSINSECURE) || flag(MONGOC_URI_TLSALLOWINVALIDCERTIFICATES);
  options.allow_invalid_hostname = flag(MONGOC_URI_TLSINSECURE) || flag(MONGOC_URI_TLSALLOWINVALIDHOSTNAMES);
  OwnedStream secure(driver::mongoc_stream_tls_new_with_hostname(plain.get(), host, &options, /*client=*/1));
  if (!secure) return nullptr;
  (void)plain.release();  // `secure` owns it
  if (!driver::mongoc_stream_tls_handshake_block(secure.get(), host, kDialMillis, error)) return nullptr;
  return secure;
}

/// @param latest a mongoc_stream_t**, which also gets the result
mongoc_stream_t* initiate_stream(const mongoc_uri_t* uri, const mongoc_host_list_t* host, void* latest,
                                 bson_error_t* error) {
  auto stream = dial(*host);
  if (stream && driver::mongoc_uri_get_tls(uri)) stream = start_tls(std::move(stream), uri, host->host, error);
  if (!stream) bson_set_error(error, MONGOC_ERROR_STREAM, MONGOC_ERROR_STREAM_CONNECT, "cannot connect");
  *static_cast<mongoc_stream_t**>(latest) = stream.get();
  return stream.release();
}

std::int32_t millis_until(ReplyDeadline deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  return static_cast<std::int32_t>(std::max<std::int64_t>(left.count(), 1));
}

std::optional<Document> read_reply(mongoc_stream_t* stream, std::uint32_t request_id, ReplyDeadline deadline) {
  const auto read = [=](void* to, std::size_t size) {
    return std::cmp_equal(driver::mongoc_stream_read(stream, to, size, size, millis_until(deadline)), size);
  };
  MessageHeader header;
  if (!read(&header, sizeof header)) return std::nullopt;
  if (header.response_to != request_id || header.op_code != kOpMsg || header.section_kind != 0) return std::nullopt;
  const std::size_t checksum_bytes = (header.flags & kChecksumPresent) != 0 ? 4 : 0;
  if (header.length <= sizeof header + checksum_bytes || header.length > 2 * kMaxDocumentBytes) return std::nullopt;
  std::string body(header.length - sizeof header, '\0');
  if (!read(body.data(), body.size())) return std::nullopt;
  body.resize(body.size() - checksum_bytes);
  Document reply(View{body});
  if (!reply.get()) return std::nullopt;
  return reply;
}

core::Error broken_pipeline(const std::string& name) {
  auto error = core::unavailable(name + ": the connection broke or timed out");
  error.sent = core::Sent::maybe;
  return error;
}

}  // namespace

struct CommandPipeline::Impl {
  std::string name;
  std::chrono::milliseconds timeout{};
  mongoc_stream_t* stream = nullptr;  ///< the client owns it, and would replace it only during a command of its own
  std::unique_ptr<mongoc_client_t, driver::Destroy<driver::mongoc_client_destroy>> client;
  std::uint32_t next_request = 0;
};

CommandPipeline::CommandPipeline(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CommandPipeline::~CommandPipeline() {
  // Otherwise the client would end its sessions, and wait for a server that may be frozen.
  driver::mongoc_client_reset(impl_->client.get());
}

Result<std::unique_ptr<CommandPipeline>> CommandPipeline::open(const std::string& name, const std::string& uri) {
  const std::unique_ptr<mongoc_uri_t, driver::Destroy<driver::mongoc_uri_destroy>>
      parsed(driver::mongoc_uri_new_with_error(uri.c_str(), nullptr));
  if (!parsed) return broken_pipeline(name);
  auto impl = std::make_unique<Impl>();
  impl->name = name;
  const auto millis = driver::mongoc_uri_get_option_as_int32(parsed.get(), MONGOC_URI_SOCKETTIMEOUTMS, 0);
  impl->timeout = millis > 0 ? std::chrono::milliseconds(millis) : kWriteTimeout;
  bson_error_t error{};
  impl->client.reset(driver::mongoc_client_new_from_uri_with_error(parsed.get(), &error));
  if (!impl->client) return broken_pipeline(name);
  driver::mongoc_client_set_stream_initiator(impl->client.get(), initiate_stream, &impl->stream);
  Document ping;
  ping.int32("ping", 1);
  if (!driver::mongoc_client_command_simple(impl->client.get(), "admin", ping.get(), nullptr, nullptr, &error))
    return broken_pipeline(name);
  return std::unique_ptr<CommandPipeline>(new CommandPipeline(std::move(impl)));
}

bool CommandPipeline::is_closed() const { return driver::mongoc_stream_check_closed(impl_->stream); }

Result<std::vector<Document>> CommandPipeline::run(std::span<const Document> commands) {
  // Replies that keep coming extend the wait, because the first use of a collection can be slow.
  const auto limit = std::chrono::steady_clock::now() + kMaxTimeouts * impl_->timeout;
  const auto deadline = [this, limit] { return std::min(std::chrono::steady_clock::now() + impl_->timeout, limit); };
  const auto first_request = impl_->next_request;
  std::string messages;
  for (const auto& command : commands) {
    const auto body = command.view().bytes;
    const MessageHeader header{.length = static_cast<std::uint32_t>(sizeof(MessageHeader) + body.size()),
                               .request_id = impl_->next_request++};
    messages.append(reinterpret_cast<const char*>(&header), sizeof header).append(body);
  }
  const auto sent =
      driver::mongoc_stream_write(impl_->stream, messages.data(), messages.size(), millis_until(deadline()));
  if (sent != std::ssize(messages)) return broken_pipeline(impl_->name);
  std::vector<Document> replies;
  for (auto request = first_request; request != impl_->next_request; ++request) {
    auto reply = read_reply(impl_->stream, request, deadline());
    if (!reply) return broken_pipeline(impl_->name);
    replies.push_back(std::move(*reply));
  }
  return replies;
}

Result<std::vector<Document>> CommandPipeline::query(const std::string& database, std::vector<Document> commands) {
  for (auto& command : commands) command.text("$db", database);
  std::vector<Document> replies;
  while (replies.size() < commands.size()) {
    const auto rest = std::span(commands).subspan(replies.size());
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < std::min(rest.size(), kBufferedReplies); ++count) {
      bytes += rest[count].view().bytes.size();
      if (bytes > kBufferedBytes && count > 0) break;
    }
    FLEXI_TRY(auto answered, run(rest.first(count)));
    std::ranges::move(answered, std::back_inserter(replies));
  }
  return replies;
}

}  // namespace flexi::connectors::mongodb
