// SPDX-License-Identifier: Apache-2.0
// Port 5001 as a client of Go's sees it, by its bytes; tests/system has real ones.
#include "transports/rpc/go/captures.hpp"
#include "transports/rpc/go/first_bytes.hpp"
#include "transports/rpc/raw_peer.hpp"
#include "transports/rpc/test_support.hpp"

namespace flexi::transports::rpc::go {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

constexpr std::string_view kJsonCall =
    R"({"method":"RPCServer.LogInfo","params":[{"Name":"log","Data":"event"}],"id":0})";
constexpr std::string_view kJsonAnswer =
    R"({"id":0,"result":"Processed payload via RPC:log","error":null})"
    "\n";

/// What has come, until it holds `wanted`, or the server has closed, or 20 s are over.
std::string received(const RawPeer& peer, std::string_view wanted, std::string text = {}) {
  for (char bytes[65536]; !text.contains(wanted) || wanted.empty();) {
    pollfd readable{peer.fd(), POLLIN, 0};
    if (::poll(&readable, 1, 20'000) != 1) return text + "[nothing more came]";
    const auto n = ::recv(peer.fd(), bytes, sizeof bytes, 0);
    if (n <= 0) return text + "[closed]";
    text.append(bytes, static_cast<std::size_t>(n));
  }
  return text;
}

class GoServer : public RpcTest {
 protected:
  void expect_well() {
    RawPeer other(port);
    other.send(kFirstCall);
    EXPECT_THAT(received(other, "via RPC:log"), HasSubstr("Processed payload via RPC:log"));
  }
  std::string answer_to(std::string_view bytes, std::string_view wanted) {
    RawPeer peer(port);
    peer.send(bytes);
    return received(peer, wanted);
  }
};

TEST(FirstBytes, TellTheProtocolsApart) {
  const std::pair<std::string, Protocol> cases[] = {
      {std::string("\0\0\0\0", 4), Protocol::capnp},
      {std::string("\3\0\0\0", 4), Protocol::capnp},
      {std::string("\0\1\0\0", 4), Protocol::capnp},
      {std::string("\x7f\0\0\0", 4), Protocol::capnp},
      {kFirstCall, Protocol::gob},
      {from_hex("30ff8103"), Protocol::gob},
      {from_hex("31fe0fa103"), Protocol::gob},
      {from_hex("ff90ff8103"), Protocol::gob},
      {from_hex("30ff80"), Protocol::capnp},
      {from_hex("ffffff7f"), Protocol::capnp},
      {"{\"method\"", Protocol::json},
      {"{ ", Protocol::json},
      {"{\n", Protocol::json},
      {"CONNECT /_goRPC_", Protocol::connect},
      {"CONN", Protocol::unknown},
      {"", Protocol::unknown},
      {".", Protocol::unknown},
      {"GET / HTTP/1.1", Protocol::capnp},
      {"\r\n\r\n", Protocol::capnp},
      {from_hex("30ff"), Protocol::unknown},
      {from_hex("30ff81"), Protocol::unknown},
      {std::string(64, '\xff'), Protocol::capnp}};
  for (auto& [head, protocol] : cases)
    EXPECT_EQ(static_cast<int>(protocol_of(head)), static_cast<int>(protocol)) << to_hex(head);
}

TEST_F(GoServer, AnswersAsGoDoesToTheByte) {
  serve();
  const auto answer = answer_to(kFirstCall, "RPC:log");
  EXPECT_EQ(to_hex(answer), "3aff8103010108526573706f6e736501ff82000103010d536572766963654d6574686f64010c00010353657101"
                            "060001054572726f72010c000000"
                            "16ff8201115250435365727665722e4c6f67496e666f00"
                            "200c001d" +
                                to_hex("Processed payload via RPC:log"));
  EXPECT_EQ(mirror.last.action, "log");
  EXPECT_EQ(mirror.last.payload.get<core::LogEntry>().data, "event");
  EXPECT_FALSE(mirror.last.id.empty());
}

TEST_F(GoServer, SpeaksEachProtocolAByteAtATime) {
  serve();
  const std::pair<std::string, std::string> cases[] = {
      {kFirstCall + kNextCall, "RPC:log2"},
      {std::string(kJsonCall), std::string(kJsonAnswer)},
      {"CONNECT /_goRPC_ HTTP/1.0\n\n" + kFirstCall, "RPC:log"},
      {"CONNECT /_goRPC_ HTTP/1.0\r\nHost: x\r\n\r\n" + kFirstCall, "RPC:log"}};
  for (auto& [bytes, wanted] : cases) {
    RawPeer peer(port);
    for (const char byte : bytes) peer.send({&byte, 1});
    EXPECT_THAT(received(peer, wanted), HasSubstr(wanted));
  }
}

TEST_F(GoServer, DialHttpIsConnectedBeforeItsFirstCall) {
  serve();
  RawPeer peer(port);
  peer.send("CONNECT /_goRPC_ HTTP/1.0\n\n");
  EXPECT_EQ(received(peer, "\n\n"), "HTTP/1.0 200 Connected to Go RPC\n\n");
}

TEST_F(GoServer, AnActionAndWhatIsWrongAreToldInJson) {
  serve();
  const std::pair<const char*, const char*> cases[] = {
      {R"({"method":"Actions.Call","params":[{"Action":"log","Payload":"{\"name\":\"n\",\"data\":\"d\"}","Id":"key-1","Ack":"stored"}],"id":"a"})",
       R"({"id":"a","result":{"Message":"Processed payload via RPC:n","Data":"\"d\"","Id":"key-1","Way":"mirror","Duplicate":false,"Next":"","LoginToken":"","Remarks":""},"error":null})"},
      {R"({"method":"RPCServer.LogInfo","params":[{"name":"small","data":"letters"}]})",
       R"({"id":null,"result":"Processed payload via RPC:small","error":null})"},
      {R"({"method":"Nope.X","params":[{}],"id":1})",
       R"({"id":1,"result":null,"error":"rpc: can't find service Nope.X"})"},
      {R"({"method":"RPCServer.X","params":[{}],"id":2})",
       R"({"id":2,"result":null,"error":"rpc: can't find method RPCServer.X"})"},
      {R"({"method":"nodot","params":[{}],"id":3})",
       R"({"id":3,"result":null,"error":"rpc: service/method request ill-formed: nodot"})"},
      {R"({"method":"RPCServer.LogInfo","params":["text"],"id":4})",
       R"({"id":4,"result":null,"error":"params must be an array of one JSON object"})"},
      {R"({"method":"Actions.Call","params":[{"Action":"log","Payload":"{\"name\":\"n\",\"data\":\"d\"}","Ack":"perhaps"}],"id":5})",
       "Ack must be accepted or stored"},
      {R"({"method":"Actions.Call","params":[{"Action":"logs.tail"}],"id":6})", "does not support streaming"},
      {R"({"method":"Actions.Call","params":[{"Action":"unknown","Via":"auto"}],"id":7})",
       R"({"id":7,"result":null,"error":"unknown action"})"}};
  RawPeer peer(port);  // one connection: it stays usable
  for (auto& [call, answer] : cases) {
    peer.send(call);
    EXPECT_THAT(received(peer, "\n"), HasSubstr(answer));
  }
  EXPECT_EQ(answer_to(R"({"method":})", ""), "[closed]");
}

TEST_F(GoServer, WhatNeverEndsHasAnEnd) {
  options.message_timeout = 100ms;
  options.go_idle_timeout = 200ms;
  options.max_payload_bytes = 100'000;
  serve();
  EXPECT_EQ(answer_to(kFirstCall.substr(0, kFirstCall.size() - 3), ""), "[closed]") << "half a call";
  EXPECT_EQ(answer_to(kRequestType + kRequest, ""), "[closed]") << "no arguments";
  EXPECT_THAT(answer_to(kFirstCall, ""), EndsWith("via RPC:log[closed]")) << "idle";
  EXPECT_THAT(answer_to(kRequestType + kRequest + from_hex("fc40000000ff81"), ""),
              HasSubstr("gob: a message of more than 165536 bytes"))
      << "a definition of 1 GB";
  EXPECT_EQ(answer_to("CONNECT " + std::string(20'000, 'x'), ""), "[closed]");
  EXPECT_EQ(answer_to("CONNECT /", ""), "[closed]");
  expect_well();
}

TEST_F(GoServer, SilentConnectionsGiveWayToOthers) {
  options.max_connections = 4;
  serve();
  std::vector<std::unique_ptr<RawPeer>> silent;
  for (int i = 0; i < 4; ++i) silent.push_back(std::make_unique<RawPeer>(port));
  wait_until([&] { return connections() == 4; });
  std::string answer;
  const auto give_up = std::chrono::steady_clock::now() + 20s;
  while (!answer.ends_with("RPC:log") && std::chrono::steady_clock::now() < give_up)
    answer = answer_to(kFirstCall, "RPC:log");
  EXPECT_THAT(answer, EndsWith("RPC:log"));
}

TEST_F(GoServer, WhoLeavesAtOnceHasLeftItsEntries) {
  serve();
  {
    RawPeer peer(port);
    peer.send(kFirstCall + kNextCall);
  }
  wait_until([&] { return mirror.calls == 2; });
  wait_until([&] { return connections() == 0; });
}

TEST_F(GoServer, MoreCallsThanMayRunAtOnceWaitForTheirTurn) {
  options.max_connection_calls = 2;
  serve();
  RawPeer peer(port);
  std::string waits;
  for (int i = 0; i < 5; ++i)
    waits += R"({"method":"Actions.Call","params":[{"Action":"wait"}],"id":)" + std::to_string(i) + "}";
  peer.send(waits);
  wait_until([&] { return mirror.waiting == 2; });
  expect_well();
  EXPECT_EQ(mirror.waiting, 2);
  mirror.released = true;
  EXPECT_THAT(received(peer, R"({"id":4)"), HasSubstr("released"));
}

TEST_F(GoServer, AStopAnswersWhatRunsAndRefusesWhatComes) {
  serve();
  RawPeer peer(port);
  peer.send(R"({"method":"Actions.Call","params":[{"Action":"wait"}],"id":1})");
  wait_until([&] { return mirror.waiting == 1; });
  auto stopping = [](core::Server* stopped, Mirror* handler, RawPeer* client) -> boost::asio::awaitable<void> {
    runtime::TaskScope scope(co_await boost::asio::this_coro::executor, "stop", runtime::LogSink::none());
    scope.spawn(stop_server(stopped, 15s));
    std::string answers;
    co_await until([&] {
      client->send(kJsonCall);
      char bytes[65536];
      const auto n = ::recv(client->fd(), bytes, sizeof bytes, MSG_DONTWAIT);
      if (n > 0) answers.append(bytes, static_cast<std::size_t>(n));
      return answers.contains("the server is stopping");
    });
    handler->released = true;
    co_await scope.join();
  }(server.get(), &mirror, &peer);
  run(std::move(stopping));
  EXPECT_THAT(received(peer, "released"), HasSubstr("released"));
  server.reset();
}

}  // namespace
}  // namespace flexi::transports::rpc::go
