// SPDX-License-Identifier: Apache-2.0
#include "drivers/http/client.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

namespace flexi::drivers::http {
namespace {

using namespace std::chrono_literals;

/// Accepts one connection, expects each request byte for byte, and closes after the last response. Without a script, it
/// never answers.
class ScriptedServer {
 public:
  explicit ScriptedServer(Headers script = {}) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    ::listen(listener_, 4);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    url = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    if (!script.empty()) thread_ = std::jthread([this, script = std::move(script)] { serve(script); });
  }
  ~ScriptedServer() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_ = {};
    ::close(listener_);
  }
  Request get() const { return {.url = url, .headers = {{"Host", "h"}}}; }

  std::string url;

 private:
  void serve(const Headers& script) const {
    const int peer = ::accept(listener_, nullptr, nullptr);
    for (const auto& [expected, response] : script) {
      std::string request(expected.size(), '\0');
      ::recv(peer, request.data(), request.size(), MSG_WAITALL);
      EXPECT_EQ(request, expected);
      ::send(peer, response.data(), response.size(), MSG_NOSIGNAL);
    }
    ::close(peer);
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::jthread thread_;
};

const std::string kHead = " HTTP/1.1\r\nHost: h\r\nUser-Agent: flexiconnect\r\n", kGet = "GET /" + kHead + "\r\n";
std::string ok_with(const std::string& body) {
  return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

TEST(BlockingHttp, SendsExactRequestsOnOneConnection) {
  const std::string large(3 << 20, 'x');
  ScriptedServer server(
      {{"PUT /a/../b//%3d%3D?z=&a" + kHead + "Accept: a/b\r\nx-empty:\r\nContent-Length: 3145728\r\n\r\n" + large,
        ok_with("one")},
       {"POST /" + kHead + "Content-Length: 0\r\n\r\n", ok_with("two")},
       {"HEAD /" + kHead + "\r\n",
        "HTTP/1.1 103 Hints\r\nLink: x\r\n\r\nHTTP/1.1 404 No\r\nLink: a\r\nLINK: b\r\nContent-Length: 9\r\n\r\n"}});
  Client client;
  const Headers headers{{"Host", "h"}, {"Accept", "a/b"}, {"x-empty", ""}};
  EXPECT_EQ(client
                .send({.method = "PUT", .url = server.url + "/a/../b//%3d%3D?z=&a", .headers = headers, .body = large})
                .value()
                .body,
            "one");
  EXPECT_EQ(client.send({.method = "POST", .url = server.url, .headers = {{"Host", "h"}}}).value().body, "two");
  const auto head = client.send({.method = "HEAD", .url = server.url, .headers = {{"Host", "h"}}}).value();
  EXPECT_EQ(head.header("link"), "a, b");
  EXPECT_EQ(head.error().kind, core::ErrorKind::not_found);
}

TEST(BlockingHttp, StreamsWhatIsTooLargeToBuffer) {
  const auto response = ok_with(std::string(17 << 20, 'x'));
  ScriptedServer server({{kGet, response}, {kGet, response}});
  Client client;
  ASSERT_TRUE(client.open(server.get()));
  std::size_t total = 0;
  while (const auto size = client.read().value().size()) total += size;
  EXPECT_EQ(total, 17u << 20);
  EXPECT_EQ(client.send(server.get()).error().message, "the response is larger than 16777216 bytes");
}

TEST(BlockingHttp, ATruncatedResponseIsAnError) {
  const auto whole = ok_with("body");
  for (std::size_t size = 0; size < whole.size(); ++size) {
    ScriptedServer server({{kGet, whole.substr(0, size)}});
    const auto response = Client().send(server.get());
    ASSERT_FALSE(response) << size;
    EXPECT_EQ(response.error().sent, core::Sent::maybe);
  }
}

TEST(BlockingHttp, TimesOutCancelsAndRefuses) {
  ScriptedServer silent;
  EXPECT_EQ(Client({.idle_timeout = 20ms}).send(silent.get()).error().kind, core::ErrorKind::deadline_exceeded);
  EXPECT_EQ(Client().send({.url = silent.url, .cancelled = [calls = 0]() mutable { return ++calls > 2; }}).error().kind,
            core::ErrorKind::cancelled);
  EXPECT_EQ(Client().send({.url = silent.url, .headers = {{"a", "b\r\nc: d"}}}).error().kind,
            core::ErrorKind::invalid_argument);
  const auto refused = Client({.check_address = [](const std::string& ip) { return core::permission_denied(ip); }})
                           .send(silent.get())
                           .error();
  EXPECT_EQ(refused.message, "127.0.0.1");
  EXPECT_EQ(refused.sent, core::Sent::no);
}

TEST(BlockingHttp, ReadsRetryAfter) {
  const auto after = [](const char* text) {
    return Response{.headers = {{"retry-after", text}, {"date", "Sun, 06 Nov 1994 08:49:37 GMT"}}}.retry_after();
  };
  EXPECT_TRUE(after("7") == 7s);
  EXPECT_TRUE(after("99999999999999999999999") == 24h);
  EXPECT_TRUE(after("Sun, 06 Nov 1994 08:50:37 GMT") == 60s);
  EXPECT_FALSE(after("soon"));
}

}  // namespace
}  // namespace flexi::drivers::http
