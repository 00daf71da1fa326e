// SPDX-License-Identifier: Apache-2.0
#include "transports/ws/ws.hpp"

#include <gmock/gmock.h>

#include <boost/asio/connect.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/websocket.hpp>

#include "runtime/text/json.hpp"

namespace flexi::transports::ws {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
namespace websocket = boost::beast::websocket;
using core::Reply;
using core::Result;
using testing::HasSubstr;
using namespace std::chrono_literals;

struct Tail final : core::EventStream {
  int left = 2;
  core::awaitable<Result<std::optional<std::string>>> next(core::CallContext) override {
    if (left == 0) co_return std::optional<std::string>();
    co_return std::optional("{\"n\":" + std::to_string(left--) + "}");
  }
};

struct Mirror final : core::Handler {
  core::Request last;
  core::CallContext context;
  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext c) override {
    last = request;
    context = std::move(c);
    Reply reply{.message = "done"};
    if (request.action == "logs.tail") reply.events = std::make_unique<Tail>();
    if (request.action == "busy") {
      auto error = core::overloaded("later");
      error.retry_after = 2s;
      co_return error;
    }
    co_return reply;
  }
};

/// A client as any other program has one: Beast's, with a socket that waits.
class Client {
 public:
  Client(const std::string& endpoint, const std::string& origin = {}) {
    const auto colon = endpoint.rfind(':');
    socket_.next_layer().connect({asio::ip::make_address("127.0.0.1"),
                                  static_cast<std::uint16_t>(std::stoi(endpoint.substr(colon + 1)))});
    if (!origin.empty())
      socket_.set_option(websocket::stream_base::decorator([origin](websocket::request_type& request) {
        request.set(http::field::origin, origin);
      }));
    socket_.handshake("localhost", "/");
  }
  void say(const std::string& text) { socket_.write(asio::buffer(text)); }
  std::string hear() {
    boost::beast::flat_buffer buffer;
    socket_.read(buffer);
    return boost::beast::buffers_to_string(buffer.data());
  }
  std::string ask(const std::string& text) {
    say(text);
    return hear();
  }

 private:
  asio::io_context io_;
  websocket::stream<asio::ip::tcp::socket> socket_{io_};
};

struct WsTest : testing::Test {
  runtime::Shards shards{2};
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  Mirror mirror;
  Process process{metrics, readiness, runtime::LogSink::none(), shards, "secret"};
  std::unique_ptr<core::Server> server =
      serve({.listen = "127.0.0.1:0", .max_payload_bytes = 4096}, {process, &mirror, nullptr}).value();

  ~WsTest() override {
    shards.run([](core::Server* s) -> core::awaitable<void> { co_await s->stop({}); }(server.get()));
  }
};

TEST_F(WsTest, AnyJsonRpcClientCallsAnyAction) {
  Client client(server->endpoint());
  const auto answer = client.ask(
      R"({"jsonrpc":"2.0","id":"a 1","method":"log","params":{"name":"n","data":"d"},"meta":{"via":"grpc","ack":"stored","id":"key","timeout_ms":5000}})");
  EXPECT_THAT(answer, HasSubstr(R"("jsonrpc":"2.0","id":"a 1","result":{"message":"done")"));
  EXPECT_THAT(answer, HasSubstr(R"("id":"key")"));
  EXPECT_EQ(mirror.last.action, "log");
  EXPECT_EQ(mirror.last.payload.get<core::LogEntry>(), (core::LogEntry{"n", "d"}));
  EXPECT_EQ(mirror.last.via, core::Via::grpc);
  EXPECT_EQ(mirror.last.ack, core::Ack::stored);
  EXPECT_LE(mirror.context.remaining(), 5s);
  EXPECT_THAT(client.ask(R"({"id":2,"method":"resize","params":[1, 2]})"), HasSubstr(R"("id":2,"result")"));
  EXPECT_EQ(mirror.last.payload.get<core::Json>().text, "[1, 2]") << "as it was written";
}

TEST_F(WsTest, ErrorsSayWhatIsWrongAndWhetherToWait) {
  Client client(server->endpoint());
  EXPECT_THAT(client.ask(R"({"id":1,"method":"log","params":{"data":"d"}})"),
              HasSubstr(R"("id":1,"error":{"code":-32602,"message":"name is required)"));
  EXPECT_THAT(client.ask(R"({"id":2,"method":"busy"})"), HasSubstr(R"("kind":"overloaded","retry_after_ms":2000)"));
  EXPECT_THAT(client.ask(R"({"id":3,"method":"log","params":{"name":"n","data":"d"},"meta":{"via":"pigeon"}})"),
              HasSubstr("meta.via must be one of auto, inproc, http"));
  EXPECT_THAT(client.ask(R"({"id":4,"method":"x","meta":{"vai":"http"}})"), HasSubstr("unknown parameter"));
  EXPECT_THAT(client.ask(R"({"id":5})"), HasSubstr("method is required"));
  EXPECT_THAT(client.ask("nonsense"), HasSubstr(R"("id":null,"error")"));
  EXPECT_THAT(client.ask(R"({"id":6,"method":"x"})"), HasSubstr("done")) << "the connection stays usable";
}

TEST_F(WsTest, ATailIsToldUntilItsEnd) {
  Client client(server->endpoint());
  EXPECT_THAT(client.ask(R"({"id":7,"method":"logs.tail"})"), HasSubstr(R"("id":7,"result")"));
  EXPECT_EQ(client.hear(), R"({"jsonrpc":"2.0","method":"$/event","params":{"id":7,"event":{"n":2}}})");
  EXPECT_EQ(client.hear(), R"({"jsonrpc":"2.0","method":"$/event","params":{"id":7,"event":{"n":1}}})");
  EXPECT_EQ(client.hear(), R"({"jsonrpc":"2.0","method":"$/end","params":{"id":7}})");
}

TEST_F(WsTest, APageAdministersWithATokenAlone) {
  Client program(server->endpoint()), page(server->endpoint(), "https://example.org");
  const std::string list = R"({"id":1,"method":"users.list"})";
  EXPECT_THAT(program.ask(list), HasSubstr("done"));
  EXPECT_THAT(page.ask(list), HasSubstr(R"("kind":"unauthenticated")"));
  EXPECT_THAT(Client(server->endpoint(), "http://localhost").ask(list), HasSubstr("done"))
      << "some libraries always say where they connect to";
  EXPECT_THAT(page.ask(R"({"id":2,"method":"users.list","meta":{"token":"secret"}})"), HasSubstr("done"));
  EXPECT_THAT(page.ask(R"({"id":3,"method":"log","params":{"name":"n","data":"d"}})"), HasSubstr("done"));
}

TEST_F(WsTest, ACallWithoutAnIdIsNotAnswered) {
  Client client(server->endpoint());
  client.say(R"({"method":"log","params":{"name":"quiet","data":"d"}})");
  EXPECT_THAT(client.ask(R"({"id":1,"method":"x"})"), HasSubstr(R"("id":1)"));
}

TEST_F(WsTest, WhoSpeaksPlainHttpIsToldWhatThisIs) {
  asio::io_context io;
  asio::ip::tcp::socket socket(io);
  const auto endpoint = server->endpoint();
  socket.connect({asio::ip::make_address("127.0.0.1"),
                  static_cast<std::uint16_t>(std::stoi(endpoint.substr(endpoint.rfind(':') + 1)))});
  http::write(socket, http::request<http::empty_body>(http::verb::get, "/", 11));
  boost::beast::flat_buffer buffer;
  http::response<http::string_body> answer;
  http::read(socket, buffer, answer);
  EXPECT_EQ(answer.result(), http::status::upgrade_required);
  EXPECT_THAT(answer.body(), HasSubstr("ws://"));
}

TEST_F(WsTest, ATooLongMessageEndsItsConnectionOnly) {
  Client client(server->endpoint()), other(server->endpoint());
  // The server may leave before it has read all of it.
  const auto exchange = [&client] {
    client.say(R"({"id":1,"method":"x","params":")" + std::string(100'000, 'x') + "\"}");
    client.hear();
  };
  EXPECT_THROW(exchange(), boost::system::system_error);
  EXPECT_THAT(other.ask(R"({"id":1,"method":"x"})"), HasSubstr("done"));
}

}  // namespace
}  // namespace flexi::transports::ws
