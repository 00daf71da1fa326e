// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <filesystem>

#include "amqp_fixture.hpp"
#include "queues/embedded/embedded_queue.hpp"
#include "runtime/net/test_certificates.hpp"
#include "tests/support/nats_server.hpp"
#include "transports.hpp"
#include "transports/grpc/grpc.hpp"
#include "transports/http/http.hpp"
#include "transports/inproc/inproc.hpp"
#include "transports/nats/calls.hpp"
#include "transports/rpc/rpc.hpp"
#include "transports/ws/ws.hpp"

namespace flexi::conformance {

namespace {

namespace inproc = transports::inproc;
namespace grpc = transports::grpc;
namespace http = transports::http;
namespace nats = transports::nats;
namespace queue = queues::embedded;
namespace rpc = transports::rpc;
namespace ws = transports::ws;

using runtime::net::Tls;
using Certificate = std::shared_ptr<const Tls>;

/// What both ends have of a transport that is tested over TLS.
Certificate certificate(const Tls::Protocol& protocol) {
  static const auto folder = std::filesystem::temp_directory_path() / ("flexi-conformance-" + std::to_string(::getpid()));
  std::filesystem::create_directory(folder);
  const runtime::net::TestCertificate files{.certificate = folder / "certificate.pem", .key = folder / "key.pem"};
  runtime::net::write_certificate(files);
  auto tls = Tls::make(Tls::End::server, {files.certificate, files.key}, protocol, runtime::LogSink::none());
  std::filesystem::remove_all(folder);  // it stays in memory, as that of a process whose files have gone
  return std::move(tls).value();
}

class InprocFixture final : public TransportFixture {
 public:
  core::Transport& transport() override { return *transport_; }
  std::string absent_endpoint() override { return "inproc:nobody"; }
  core::Result<std::unique_ptr<core::Server>> serve_at(const std::string&, core::Handler& handler) override { return transport_->serve(handler); }

 private:
  inproc::Network network_;
  std::unique_ptr<core::Transport> transport_ = inproc::make_transport(network_, {});
};

/// A transport of the network by its settings, as the program has it.
template <class Settings>
class NetworkFixture : public TransportFixture, protected core::Transport {
 public:
  explicit NetworkFixture(runtime::Shards& shards, Certificate tls = nullptr)
      : process_{metrics_, readiness_, runtime::LogSink::none(), shards, "token"}, tls_(std::move(tls)) {
    settings_.listen() = "127.0.0.1:0";
  }
  core::Transport& transport() override { return *this; }
  std::string absent_endpoint() override {
    // A port that was free a moment ago, and refuses now.
    auto server = settings_.serve({process_, nullptr, nullptr}, tls_);
    auto endpoint = server.value()->endpoint();
    process_.shards.run(stop(server.value().get()));
    return endpoint;
  }
  core::Result<std::unique_ptr<core::Server>> serve_at(const std::string& endpoint, core::Handler& handler) override {
    auto settings = settings_;
    settings.listen() = endpoint.substr(endpoint.find("//") + 2);
    return settings.serve({process_, nullptr, &handler}, tls_);
  }

 protected:
  core::Via via() const override { return Settings::via(); }
  core::Result<std::unique_ptr<core::Server>> serve(core::Handler& handler) override { return settings_.serve({process_, nullptr, &handler}, tls_); }
  core::Result<std::unique_ptr<core::Client>> connect(std::string endpoint) override { return settings_.connect(process_, std::move(endpoint), {.tls = tls_}); }

  Settings settings_;

 private:
  static boost::asio::awaitable<void> stop(core::Server* server) { co_await server->stop({}); }

  runtime::Metrics metrics_;
  runtime::Readiness readiness_;
  drivers::wire::Process process_;
  const Certificate tls_;  ///< null: in plain text
};

class HttpFixture final : public NetworkFixture<http::HttpSettings> {
 public:
  explicit HttpFixture(runtime::Shards& shards, Certificate tls = nullptr) : NetworkFixture(shards, std::move(tls)) {
    settings_.http.max_body_bytes = 2 << 20;
    settings_.http_client.set_aside = std::chrono::milliseconds(10);
  }
  std::size_t longest_data() override { return static_cast<std::size_t>(settings_.http.max_body_bytes) - std::string_view(R"({"name":"n","data":""})").size(); }
  std::string flood() override { return "GET /ping HTTP/1.1\r\nHost: x\r\n\r\n"; }
};

class RpcFixture : public NetworkFixture<rpc::RpcSettings> {
 public:
  explicit RpcFixture(runtime::Shards& shards, Certificate tls = nullptr) : NetworkFixture(shards, std::move(tls)) {
    settings_.rpc.max_payload_bytes = 2 << 20;
    settings_.rpc_client.max_request_bytes = 4 << 20;
    settings_.rpc_client.set_aside = std::chrono::milliseconds(10);
  }
  std::size_t longest_data() override { return static_cast<std::size_t>(settings_.rpc.max_payload_bytes) - 1; }
  std::string logged() override { return "Processed payload via RPC:n"; }
  std::string flood() override {
    // Bootstrap with question 0, and its Finish. Source: capnp/rpc.capnp, as `capnp encode` has them
    static constexpr unsigned char kBytes[] = {0, 0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 0, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 0,
                                               0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 0,
                                               4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
    return {reinterpret_cast<const char*>(kBytes), sizeof kBytes};
  }
};

/// Go's net/rpc: another protocol of the same port.
class GoRpcFixture final : public RpcFixture {
 public:
  using RpcFixture::RpcFixture;
  std::string absent_endpoint() override { return "go" + RpcFixture::absent_endpoint(); }
  core::Result<std::unique_ptr<core::Server>> serve_at(const std::string& endpoint, core::Handler& handler) override {
    return named(RpcFixture::serve_at(endpoint.substr(2), handler));
  }
  /// A log entry goes as JSON.
  std::size_t longest_data() override { return RpcFixture::longest_data() + 1 - std::string_view(R"({"name":"n","data":""})").size(); }
  std::string flood() override {
    // Request and RPCPayload are defined once. Source: bytes of a client of Go's
    using namespace std::string_view_literals;
    constexpr auto kTypes = "\x2e\x7f\3\1\1\7Request\1\xff\x80\0\1\2\1\x0dServiceMethod\1\x0c\0\1\3Seq\1\6\0\0\0"sv;
    constexpr auto kRequest = "\x16\xff\x80\1\x11RPCServer.LogInfo\0"sv;
    constexpr auto kPayloadType = "\x2a\xff\x81\3\1\1\x0aRPCPayload\1\xff\x82\0\1\2\1\4Name\1\x0c\0\1\4"
                                  "Data\1\x0c\0\0\0"sv;
    // A name of 1,000 characters, which its answer says again.
    const auto payload = std::string("\xfe\3\xf6\xff\x82\1\xfe\3\xe8") + std::string(1'000, 'n') + std::string("\1\5" "event\0"sv);
    std::string out;
    if (!std::exchange(flooded_, true)) out.append(kTypes).append(kRequest).append(kPayloadType).append(payload);
    return out.append(kRequest).append(payload);
  }

 private:
  /// Known by another scheme.
  class Server final : public core::Server {
   public:
    explicit Server(std::unique_ptr<core::Server> server) : server_(std::move(server)) {}
    std::string endpoint() const override { return "go" + server_->endpoint(); }
    core::awaitable<void> stop(core::StopOptions options) override { return server_->stop(options); }

   private:
    std::unique_ptr<core::Server> server_;
  };
  static core::Result<std::unique_ptr<core::Server>> named(core::Result<std::unique_ptr<core::Server>> server) {
    if (!server) return server;
    return std::unique_ptr<core::Server>(std::make_unique<Server>(std::move(server.value())));
  }

  core::Result<std::unique_ptr<core::Server>> serve(core::Handler& handler) override { return named(RpcFixture::serve(handler)); }

  bool flooded_ = false;
};

class GrpcFixture final : public NetworkFixture<grpc::GrpcSettings> {
 public:
  explicit GrpcFixture(runtime::Shards& shards, Certificate tls = nullptr) : NetworkFixture(shards, std::move(tls)) {
    settings_.grpc.max_message_bytes = 2 << 20;
    settings_.grpc.max_concurrent_streams = 100'000;  // what a flood meets first is the socket
    settings_.grpc_client.set_aside = std::chrono::milliseconds(10);
  }
  /// LogEntry: name is a tag, a length and one byte; data a tag, three bytes of length, and itself.
  std::size_t longest_data() override { return static_cast<std::size_t>(settings_.grpc.max_message_bytes) - 3 - 4; }
  std::string flood() override {
    std::string out;
    // Our SETTINGS, and the acknowledgement of the server's, without which it closes the connection after settings_timeout.
    if (flooded_ == 0) out = std::string("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") + std::string("\0\0\0\4\0\0\0\0\0", 9) + std::string("\0\0\0\4\1\0\0\0\0", 9);
    // HEADERS that end a stream: :method POST, :scheme http, :path / and an :authority, by HPACK's static table, and the content type of
    // gRPC. No method has that path, so the answer is headers alone, which no flow control holds back.
    const auto id = 2 * flooded_++ + 1;
    const std::string fields = "\x83\x86\x84\x01\x01x\x0f\x10\x10" "application/grpc";
    out += std::string("\0\0", 2) + static_cast<char>(fields.size()) + "\1\5";
    for (int shift : {24, 16, 8, 0}) out += static_cast<char>(id >> shift & 255);
    return out += fields;
  }

 private:
  std::uint32_t flooded_ = 0;
};

class WsFixture final : public NetworkFixture<ws::WsSettings> {
 public:
  explicit WsFixture(runtime::Shards& shards, Certificate tls = nullptr) : NetworkFixture(shards, std::move(tls)) {
    settings_.ws.max_payload_bytes = 2 << 20;
    settings_.ws_client.max_request_bytes = 4 << 20;
    settings_.ws_client.set_aside = std::chrono::milliseconds(10);
  }
  std::size_t longest_data() override { return static_cast<std::size_t>(settings_.ws.max_payload_bytes) - std::string_view(R"({"name":"n","data":""})").size(); }
  std::string flood() override {
    std::string out;
    if (!std::exchange(flooded_, true))
      out = "GET / HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    constexpr std::string_view kCall = R"({"id":1,"method":"not_found"})";
    // One text frame under a mask of zeros. Source: RFC 6455 section 5.2
    return out.append("\x81").append(1, static_cast<char>(0x80 | kCall.size())).append(4, '\0').append(kCall);
  }

 private:
  bool flooded_ = false;
};

class NatsFixture final : public NetworkFixture<nats::NatsSettings> {
 public:
  explicit NatsFixture(runtime::Shards& shards) : NetworkFixture(shards) {
    static std::atomic<int> count = 0;
    settings_.listen() = server().url() + "/calls." + std::to_string(++count);
    settings_.nats.max_payload_bytes = 2 << 20;
  }
  static std::optional<std::string> missing() { return flexi::testing::NatsServer::missing(); }
  std::string absent_endpoint() override { return server().url() + "/calls.nobody"; }
  core::Result<std::unique_ptr<core::Server>> serve_at(const std::string&, core::Handler& handler) override { return serve(handler); }
  std::size_t longest_data() override { return static_cast<std::size_t>(settings_.nats.max_payload_bytes) - std::string_view(R"({"name":"n","data":""})").size(); }

 private:
  static const flexi::testing::NatsServer& server() {
    static const flexi::testing::NatsServer one;
    return one;
  }
};

class QueueFixture final : public TransportFixture {
 public:
  explicit QueueFixture(runtime::Shards& shards) : shards_(shards) {
    std::string name = std::filesystem::temp_directory_path() / "flexi-conformance-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    drivers::sqlite::DatabaseOptions options;
    options.path = folder_ + "/queue.db";
    database_ = std::move(drivers::sqlite::Database::open(options, runtime::LogSink::none(), metrics_)).value();
    queue_ = std::move(queue::EmbeddedQueue::open({.database = *database_, .shards = shards, .log = runtime::LogSink::none(), .metrics = metrics_}, {})).value();
  }
  ~QueueFixture() override {
    shards_.run(queue_->stop());
    queue_.reset();
    database_.reset();
    std::filesystem::remove_all(folder_);
  }
  core::Transport& transport() override { return *queue_; }
  std::string absent_endpoint() override { return ""; }
  core::Result<std::unique_ptr<core::Server>> serve_at(const std::string&, core::Handler& handler) override { return queue_->serve(handler); }

 private:
  runtime::Shards& shards_;
  std::string folder_;
  runtime::Metrics metrics_;
  std::unique_ptr<drivers::sqlite::Database> database_;
  std::unique_ptr<queue::EmbeddedQueue> queue_;
};

}  // namespace

const std::vector<TransportUnderTest>& all_transports_under_test() {
  using Socket = Capabilities::Socket;
  // A call in one process copies no body, and the edge of that process logs the detail.
  static constexpr Capabilities kInProcess{.socket = Socket::none, .limits_bodies = false, .hides_detail = false};
  static constexpr Capabilities kEmbeddedQueue{.socket = Socket::none, .limits_bodies = false, .hides_detail = false, .cancels_handler = false, .reaches_others = false};
  static constexpr Capabilities kRabbitMq{.socket = Socket::of_a_broker, .cancels_handler = false};  // what is queued is handled
  static constexpr Capabilities kNats{.socket = Socket::of_a_broker, .cancels_handler = false};  // nobody knows who has the call
  static constexpr Capabilities kGoRpc{.cancels_handler = false};  // its protocol has no word for it
  static constexpr Capabilities kTls{.reads_strangers = false};
  static const std::vector<TransportUnderTest> kAll{
      {"inproc", [](runtime::Shards&) { return std::make_unique<InprocFixture>(); }, kInProcess},
      {"http", [](runtime::Shards& shards) { return std::make_unique<HttpFixture>(shards); }},
      {"rpc", [](runtime::Shards& shards) { return std::make_unique<RpcFixture>(shards); }},
      {"gorpc", [](runtime::Shards& shards) { return std::make_unique<GoRpcFixture>(shards); }, kGoRpc},
      {"grpc", [](runtime::Shards& shards) { return std::make_unique<GrpcFixture>(shards); }},
      {"ws", [](runtime::Shards& shards) { return std::make_unique<WsFixture>(shards); }},
      {"https", [](runtime::Shards& shards) { return std::make_unique<HttpFixture>(shards, certificate(http::kHttp1)); }, kTls},
      {"rpcs", [](runtime::Shards& shards) { return std::make_unique<RpcFixture>(shards, certificate({})); }, kTls},
      {"grpcs", [](runtime::Shards& shards) { return std::make_unique<GrpcFixture>(shards, certificate(grpc::kHttp2)); }, kTls},
      {"wss", [](runtime::Shards& shards) { return std::make_unique<WsFixture>(shards, certificate({})); }, kTls},
      {"nats", [](runtime::Shards& shards) { return std::make_unique<NatsFixture>(shards); }, kNats, NatsFixture::missing},
      {"amqp", make_amqp_fixture, kRabbitMq, missing_rabbitmq},
      {"queue", [](runtime::Shards& shards) { return std::make_unique<QueueFixture>(shards); }, kEmbeddedQueue},
  };
  return kAll;
}

}  // namespace flexi::conformance
