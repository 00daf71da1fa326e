// SPDX-License-Identifier: Apache-2.0
// Syslog has no acknowledgements. While the intake blocks, nothing is read: TCP then slows its senders down, and the
// kernel counts the datagrams it drops.
#include "connectors/syslog/syslog.hpp"

#include <linux/sock_diag.h>

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstring>

#include "connectors/syslog/framing.hpp"
#include "core/diagnostics.hpp"
#include "drivers/tcp/source_server.hpp"
#include "formats/logs/log_text.hpp"
#include "formats/logs/syslog_line.hpp"

namespace flexi::connectors::syslog {

namespace asio = boost::asio;
using core::Result;
using drivers::tcp::ListenAddress;
using drivers::tcp::SourceServer;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kReadBytes = 64 << 10;
constexpr int kDatagramBufferBytes = 8 << 20;  ///< the kernel limits it to net.core.rmem_max

struct Options {
  std::string protocol = "both", format = "json";
  drivers::tcp::ListenOptions listen{.max_connections = 1024};

  void describe(runtime::OptionVisitor& v) {
    v.field("protocol", protocol, "Without TLS: udp, tcp or both", {.one_of = "both, udp, tcp"});
    v.field("format", format, "json: a message is an object with its parts; text: it is the line as it came",
            {.one_of = "json, text"});
    listen.describe(v);
  }
};

class Receiver {
 public:
  Receiver(const ListenAddress& address, const Options& options, core::Intake& intake)
      : address_(address), options_(options), intake_(intake), parses_(options.format == "json"),
        server_(address, intake.diagnostics()) {}

  Result<void> run() {
    FLEXI_TRY(listen());
    intake_.report_connected();
    for (auto counted_at = SourceServer::Clock::now(); !intake_.stopping();) {
      const bool has_worked = server_.run(200ms);
      if (!intake_.stopping()) intake_.push();
      if (!has_worked) intake_.report_caught_up();
      if (const auto now = SourceServer::Clock::now(); now > counted_at + 1s) {
        report_drops();
        counted_at = now;
      }
    }
    // What the kernel has already received would be lost with the sockets.
    for (const auto until = SourceServer::Clock::now() + 500ms;
         accepts_ && SourceServer::Clock::now() < until && server_.run(0ms);)
      continue;
    report_drops();
    intake_.push();
    return core::ok();
  }

 private:
  Result<void> listen() {
    if (options_.protocol != "udp") {
      FLEXI_TRY(server_.listen([this](SourceServer::Connection& connection) { return read_stream(connection); }));
    }
    if (options_.protocol == "tcp" || address_.secure) return core::ok();
    const asio::ip::udp::endpoint local(address_.endpoint.address(), address_.endpoint.port());
    asio::ip::udp::socket socket(server_.context());
    boost::system::error_code error;
    socket.open(local.protocol(), error);
    if (!error) socket.set_option(asio::socket_base::receive_buffer_size(kDatagramBufferBytes), error);
    if (!error) socket.bind(local, error);
    if (error) return address_.cannot_listen(error);
    datagram_socket_ = socket.native_handle();
    server_.spawn(read_datagrams(std::move(socket)));
    return core::ok();
  }

  asio::awaitable<void> read_datagrams(asio::ip::udp::socket socket) {
    std::string buffer(kReadBytes, '\0'), sender;
    asio::ip::udp::endpoint peer;
    std::optional<asio::ip::address> last_peer;
    for (boost::system::error_code error; error != asio::error::operation_aborted;) {
      const auto size = co_await socket.async_receive_from(asio::buffer(buffer), peer,
                                                           asio::redirect_error(asio::use_awaitable, error));
      now_ = std::chrono::system_clock::now();
      if (error) continue;
      if (std::exchange(last_peer, peer.address()) != peer.address())
        sender = drivers::tcp::sender_text(peer.address());
      add({.text = {buffer.data(), size}}, sender);
    }
  }

  asio::awaitable<void> read_stream(SourceServer::Connection& connection) {
    std::string buffer(4096, '\0');
    std::size_t held = 0;
    Framer framer;
    for (boost::system::error_code error; !error;) {
      held += co_await connection.stream.read_some(asio::buffer(buffer) + held, error);
      const bool was_full = held == buffer.size();
      std::string_view input(buffer.data(), held);
      now_ = std::chrono::system_clock::now();
      while (const auto frame = framer.take(input, bool(error))) add(*frame, connection.sender);
      held = input.size();
      std::memmove(buffer.data(), input.data(), held);
      if (was_full && (buffer.size() < kReadBytes || held == buffer.size())) buffer.resize(2 * buffer.size());
    }
  }

  void report(core::Code code, std::string_view sender, const char* problem, const char* remedy = "") const {
    intake_.diagnostics().report(code, "a message from " + std::string(sender) + " " + problem, remedy);
  }

  void add(const Frame& received, std::string_view sender) {
    const auto frame = received.text.substr(0, received.text.find_last_not_of(std::string_view("\r\n\0", 3)) + 1);
    if (frame.empty() || !accepts_) return;
    auto line = parses_ && !received.is_continuation
                    ? formats::logs::SyslogLine::parse(formats::logs::as_log_text(frame, text_), now_)
                    : std::nullopt;
    if (line && line->may_be_prose) line.reset();
    if (received.is_cut) report("syslog-incomplete"_code, sender, "is incomplete, because its connection was closed");
    else if (received.is_continuation) report("syslog-divided"_code, sender, "has more than 256 KiB, and is divided");
    else if (parses_ && !line)
      report("syslog-unparsed"_code, sender, "is not syslog, and is kept as text",
             "if that is expected, add ?format=text");
    if (line) line->append_json(json_.erase());
    const bool was_stopping = intake_.stopping();
    if (intake_.add({.value = line ? json_ : frame}, {.sender = sender})) return;
    // The add itself stops the intake only at a limit. After a stop request, there is one more push.
    if (was_stopping) return;
    accepts_ = intake_.push() && !intake_.stopping();
  }

  void report_drops() {
    std::uint32_t counters[SK_MEMINFO_VARS] = {};
    socklen_t size = sizeof counters;
    if (datagram_socket_ < 0 || ::getsockopt(datagram_socket_, SOL_SOCKET, SO_MEMINFO, counters, &size) != 0) return;
    if (const std::uint32_t dropped = counters[SK_MEMINFO_DROPS] - std::exchange(drops_, counters[SK_MEMINFO_DROPS]);
        dropped > 0)
      intake_
          .report_lost(dropped,
                       "UDP datagrams came faster than they could be stored: send by TCP, or raise net.core.rmem_max");
  }

  const ListenAddress& address_;
  const Options& options_;
  core::Intake& intake_;
  const bool parses_;
  bool accepts_ = true;
  int datagram_socket_ = -1;
  std::uint32_t drops_ = 0;
  core::Timestamp now_{};
  std::string text_, json_;
  SourceServer server_;  ///< last, because its connections use the others
};

class SyslogSource final : public core::Source {
 public:
  SyslogSource(ListenAddress address, Options options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override { return Receiver(address_, options_, intake).run(); }
  bool redelivers() const override { return false; }
  Result<std::string> probe() override { return address_.probe(); }

 private:
  const ListenAddress address_;
  const Options options_;
};

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  Options options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  const bool secure = from.scheme == "syslogs";
  if (!from.path.empty()) return from.wrong("has no path: write syslog://127.0.0.1:5514");
  if (secure && options.protocol == "udp") return from.wrong("TLS requires TCP");
  FLEXI_TRY(auto address, ListenAddress::of(from, kConnector.default_port(from), secure, options.listen));
  return std::unique_ptr<core::Source>(std::make_unique<SyslogSource>(std::move(address), std::move(options)));
}

const Guarantee kSourceGuarantee{
    .delivery = "may miss messages",
    .conditions = {
        "Syslog has no acknowledgements: a crash loses the messages that were not yet committed, and a sender may lose "
        "those that it sends while the port is closed. Use OTLP or a file where that matters.",
        "A slow or full flow slows TCP senders down. UDP datagrams that do not fit into the socket's buffer are "
        "dropped, counted in `flexi_source_lost_total`, and reported by an alert; raise `net.core.rmem_max` for "
        "bursts.",
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"syslog", "syslogs"},
    .addressing = {.default_ports = {514, 6514}, .selectors = {{.option = "protocol"}}},
    .source = make_source,
    .placement = Connector::Placement::host,
    .is_open = drivers::tcp::accepts_any_sender,
    .summary = "Syslog messages, received over UDP, TCP or TLS",
    .example = "syslog://127.0.0.1:5514",
    .order = "per connection",
    .as_source = kSourceGuarantee};

}  // namespace flexi::connectors::syslog
