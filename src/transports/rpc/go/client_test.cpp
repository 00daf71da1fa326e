// SPDX-License-Identifier: Apache-2.0
// Our client and a server of Go's net/rpc that does what the test says; tests/system has a real one, tests/conformance
// ours.
#include <thread>

#include "transports/rpc/go/gob_writer.hpp"
#include "transports/rpc/raw_peer.hpp"
#include "transports/rpc/test_support.hpp"

namespace flexi::transports::rpc::go {
namespace {

using core::CallContext;
using core::ErrorKind;
using core::Reply;
using core::Result;
using testing::HasSubstr;

/// Waits for some bytes, then sends the next answer; behind the last one it closes, or says nothing any more.
class GoPeer {
 public:
  enum class Then { close, silence };
  GoPeer(std::vector<std::string> answers, Then then) : answers_(std::move(answers)), then_(then) {
    listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    endpoint = "gorpc://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this] { serve(); });
  }
  ~GoPeer() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }

  /// All that came; complete once the client has its last answer.
  std::string heard() const {
    std::lock_guard lock(mutex_);
    return heard_;
  }

  std::string endpoint;
  std::atomic<int> accepted = 0;

 private:
  void serve() {
    for (int client; (client = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(client)) {
      ++accepted;
      bool open = true;
      for (const auto& answer : answers_) {
        if (!(open = hear(client))) break;
        ::send(client, answer.data(), answer.size(), MSG_NOSIGNAL);
      }
      open = open && hear(client);  // the call that gets no answer
      while (open && then_ == Then::silence) open = hear(client);
    }
  }
  bool hear(int client) {
    char bytes[65536];
    const auto n = ::recv(client, bytes, sizeof bytes, 0);
    std::lock_guard lock(mutex_);
    if (n > 0) heard_.append(bytes, static_cast<std::size_t>(n));
    return n > 0;
  }

  const std::vector<std::string> answers_;
  const Then then_;
  int listener_ = -1;
  mutable std::mutex mutex_;
  std::string heard_;
  std::thread thread_;
};

/// What a Go server says, message by message of one connection.
class Says {
 public:
  std::string no_service() { return refuse(0, "rpc: can't find service Actions.Hello"); }
  std::string refuse(std::uint64_t seq, std::string_view words) {
    std::string out;
    writer_.write(out, ResponseHeader{"", seq, words});
    writer_.write(out, FailureBody{});
    return out;
  }
  std::string text(std::uint64_t seq, std::string_view words) {
    std::string out;
    writer_.write(out, ResponseHeader{"", seq, {}});
    writer_.write(out, words);
    return out;
  }
  std::string something_else(std::uint64_t seq) {
    std::string out;
    writer_.write(out, ResponseHeader{"", seq, {}});
    writer_.write_as<ContractsLog>(out, core::LogEntry{"a", "b"});
    return out;
  }

 private:
  GobWriter writer_;
};

core::Request request_of(std::string_view action, core::Payload payload) {
  core::Request request;
  request.id = core::MessageId::generate();
  request.action = action;
  request.payload = std::move(payload);
  return request;
}
core::Request log_of(std::string name) { return request_of("log", core::LogEntry{std::move(name), "event"}); }

class GoClient : public RpcTest {
 protected:
  ~GoClient() override { drop_client(); }
  void connect(const std::string& endpoint) { client = std::move(rpc::connect({}, process, endpoint)).value(); }
  void drop_client() {
    if (client) run(stop_client(client.get()));
    client.reset();
  }
  static boost::asio::awaitable<void> call_into(core::Handler* target, core::Request request, CallContext context,
                                                std::optional<Result<Reply>>* result) {
    result->emplace(co_await target->handle(std::move(request), context));
  }
  Result<Reply> call(core::Request request, std::chrono::milliseconds timeout = 10s) {
    std::optional<Result<Reply>> result;
    run(call_into(client.get(), std::move(request), CallContext::with_timeout(timeout), &result));
    return std::move(*result);
  }

  std::unique_ptr<core::Client> client;
};

TEST_F(GoClient, ALoggerWithoutActionsIsCalledByTheContractsMethod) {
  Says says;
  const std::vector<std::string> answers{says.no_service(), says.text(1, "Processed"), says.refuse(2, "error writing")};
  GoPeer peer(answers, GoPeer::Then::silence);
  connect(peer.endpoint);
  EXPECT_EQ(call(log_of("first")).value().message, "Processed");
  const auto refused = call(log_of("second"));
  EXPECT_EQ(refused.error().message, "error writing");
  EXPECT_EQ(refused.error().kind, ErrorKind::unavailable);
  EXPECT_TRUE(refused.error().answered);
  EXPECT_TRUE(refused.error().unrepeatable);
  const auto mail = call(request_of("mail", core::Mail{.from = "a@b", .to = "c@d", .subject = "s", .message = "m"}));
  EXPECT_EQ(mail.error().kind, ErrorKind::unimplemented);
  EXPECT_EQ(mail.error().sent, core::Sent::no) << "another way may be tried";
  EXPECT_EQ(peer.accepted, 1);
  EXPECT_THAT(peer.heard(), HasSubstr("RPCServer.LogInfo"));
  EXPECT_THAT(peer.heard(), testing::Not(HasSubstr("a@b")));
  drop_client();
}

TEST_F(GoClient, WhatMayHaveArrivedIsNotToBeRepeated) {
  Says says;
  GoPeer closing({says.no_service()}, GoPeer::Then::close);
  connect(closing.endpoint);
  const auto broken = call(log_of("n"));
  EXPECT_EQ(broken.error().kind, ErrorKind::unavailable);
  EXPECT_EQ(broken.error().sent, core::Sent::maybe);
  EXPECT_TRUE(broken.error().unrepeatable);
  EXPECT_THAT(broken.error().message, HasSubstr("would store it once more"));
  drop_client();

  Says again;
  GoPeer silent({again.no_service()}, GoPeer::Then::silence);
  connect(silent.endpoint);
  const auto late = call(log_of("n"), 100ms);
  EXPECT_EQ(late.error().kind, ErrorKind::deadline_exceeded);
  EXPECT_TRUE(late.error().unrepeatable);
  drop_client();
}

TEST_F(GoClient, WhoeverIsNoGoServerHasGotNothing) {
  GoPeer stranger({"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"}, GoPeer::Then::silence),
      silent({}, GoPeer::Then::silence);
  for (auto* peer : {&stranger, &silent}) {
    connect(peer->endpoint);
    const auto refused = call(log_of("secret"));
    EXPECT_EQ(refused.error().kind, ErrorKind::unavailable);
    EXPECT_EQ(refused.error().sent, core::Sent::no);
    EXPECT_FALSE(refused.error().unrepeatable);
    drop_client();
    EXPECT_THAT(peer->heard(), testing::Not(HasSubstr("secret")));
  }
}

TEST_F(GoClient, AnAnswerOfAnotherTypeIsNotUnderstoodAndTheNextOneIs) {
  Says says;
  const std::vector<std::string> answers{says.no_service(), says.something_else(1), says.text(2, "Processed")};
  GoPeer peer(answers, GoPeer::Then::silence);
  connect(peer.endpoint);
  EXPECT_EQ(call(log_of("n")).error().kind, ErrorKind::internal);
  EXPECT_EQ(call(log_of("n")).value().message, "Processed");
  drop_client();
}

boost::asio::awaitable<void> call_twice(core::Client* client, std::vector<std::string>* messages) {
  runtime::TaskScope scope(co_await boost::asio::this_coro::executor, "calls", runtime::LogSink::none());
  auto one = [](core::Client* c, std::vector<std::string>* m, std::string name) -> boost::asio::awaitable<void> {
    auto reply = co_await c->handle(log_of(name), CallContext::with_timeout(10s));
    m->push_back(name + ": " + (reply ? reply.value().message : reply.error().message));
  };
  for (const char* name : {"first", "second"}) scope.spawn(one(client, messages, name));
  co_await scope.join();
}

TEST_F(GoClient, AnswersComeInAnyOrder) {
  Says says;
  const auto hello = says.no_service(), second = says.text(2, "two"), first = says.text(1, "one");
  GoPeer peer({hello, second + first}, GoPeer::Then::silence);
  connect(peer.endpoint);
  std::vector<std::string> messages;
  run(call_twice(client.get(), &messages));
  EXPECT_THAT(messages, testing::ElementsAre("second: two", "first: one"));
  drop_client();
}

TEST_F(GoClient, OursTakesEveryActionWithItsId) {
  serve();
  connect("go" + server->endpoint());
  const auto request = request_of("words", core::Json{R"({"a":1})"});
  EXPECT_EQ(call(request).value().data, R"({"a":1})");
  EXPECT_EQ(mirror.last.id, request.id);
  EXPECT_EQ(call(request_of("logs.tail", core::Json{})).error().kind, ErrorKind::unimplemented);
  const auto declined = call(request_of("declined", core::Json{}));
  EXPECT_TRUE(declined.error().declined);
  EXPECT_EQ(declined.error().sent, core::Sent::maybe);
  std::optional<Result<Reply>> waiting;
  auto work = [](core::Client* c, core::Server* s, Mirror* handler,
                 std::optional<Result<Reply>>* result) -> boost::asio::awaitable<void> {
    runtime::TaskScope scope(co_await boost::asio::this_coro::executor, "calls", runtime::LogSink::none());
    scope.spawn(call_into(c, request_of("wait", core::Json{}), CallContext::with_timeout(20s), result));
    co_await until([handler] { return handler->waiting == 1; });
    co_await s->stop({.grace = 50ms});
    co_await scope.join();
  }(client.get(), server.get(), &mirror, &waiting);
  run(std::move(work));
  server.reset();
  EXPECT_EQ(waiting->error().kind, ErrorKind::unavailable);
  EXPECT_EQ(waiting->error().sent, core::Sent::maybe);
  EXPECT_FALSE(waiting->error().unrepeatable) << "its id makes that safe";
}

}  // namespace
}  // namespace flexi::transports::rpc::go
