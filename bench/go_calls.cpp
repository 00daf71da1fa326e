// SPDX-License-Identifier: Apache-2.0
// Calls a server of Go's net/rpc with bytes that a client in Go has sent, and only counts the answers. That costs less
// than any server's part, so the server is what is measured.
//   go_calls ADDRESS CONNECTIONS AT_ONCE SECONDS     AT_ONCE calls are in flight on each connection; says how many a
//                                                    second were answered
#include <sys/epoll.h>
#include <sys/socket.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "transports/rpc/go/captures.hpp"

namespace go = flexi::transports::rpc::go;
using Clock = std::chrono::steady_clock;

namespace {

struct Connection {
  int socket;
  std::string received{};
};

int connect(const std::string& address) {
  using boost::asio::ip::tcp;
  boost::asio::io_context io;
  tcp::socket socket(io);
  const auto colon = address.rfind(':');
  boost::asio::connect(socket, tcp::resolver(io).resolve(address.substr(0, colon), address.substr(colon + 1)));
  socket.set_option(tcp::no_delay(true));
  return socket.release();
}

void call(const Connection& connection, std::size_t times, std::string bytes = {}) {
  for (; times > 0; --times) bytes += go::kRequest + go::kPayload;
  if (::send(connection.socket, bytes.data(), bytes.size(), 0) != static_cast<ssize_t>(bytes.size())) std::abort();
}

/// How many answers have come. Each ends with a message that is a text, whose type is 6.
std::size_t receive(Connection& connection) {
  constexpr char kText = 6 << 1;
  char bytes[64 * 1024];
  const auto got = ::recv(connection.socket, bytes, sizeof bytes, 0);
  if (got <= 0) std::abort();
  auto& received = connection.received.append(bytes, static_cast<std::size_t>(got));
  std::size_t answers = 0, at = 0;
  while (at < received.size()) {
    const auto end = at + 1 + static_cast<unsigned char>(received[at]);
    if (end > received.size()) break;
    if (received[at + 1] == kText) ++answers;
    at = end;
  }
  received.erase(0, at);
  return answers;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) {
    std::fputs("go_calls ADDRESS CONNECTIONS AT_ONCE SECONDS\n", stderr);
    return 2;
  }
  std::vector<Connection> connections(std::stoul(argv[2]));
  const auto at_once = std::stoul(argv[3]);
  const auto seconds = std::stod(argv[4]);
  const int poll = ::epoll_create1(0);
  for (auto& connection : connections) {
    connection.socket = connect(argv[1]);
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &connection}};
    ::epoll_ctl(poll, EPOLL_CTL_ADD, connection.socket, &event);
    call(connection, at_once - 1, go::kFirstCall);
  }
  const auto begin = Clock::now();
  std::chrono::duration<double> took{};
  std::size_t answered = 0;
  for (; took.count() < seconds; took = Clock::now() - begin) {
    epoll_event events[64];
    const int ready = ::epoll_wait(poll, events, std::size(events), 10'000);
    if (ready <= 0) {
      std::fputs("no answer in 10 s\n", stderr);
      return 1;
    }
    for (int i = 0; i < ready; ++i) {
      auto& connection = *static_cast<Connection*>(events[i].data.ptr);
      const auto answers = receive(connection);
      answered += answers;
      if (answers != 0) call(connection, answers);
    }
  }
  std::printf("%.0f\n", static_cast<double>(answered) / took.count());
}
