// SPDX-License-Identifier: Apache-2.0
#include "connectors/otlp/otlp.hpp"

#include <algorithm>

#include "connectors/otlp/exchange.hpp"

namespace flexi::connectors::otlp {

using core::Result;
using drivers::tcp::ListenAddress;
using drivers::tcp::SourceServer;
using namespace std::chrono_literals;

namespace {

struct Options {
  ExchangeOptions exchange{};
  drivers::tcp::ListenOptions listen{};

  void describe(runtime::OptionVisitor& v) {
    v.field(
        "token", exchange.token,
        "The token that senders must present as Authorization: Bearer; write ${NAME} to take it from the environment");
    v.field("format", exchange.format,
            "json: a message is an object with a log record's parts; text: it is only the body",
            {.one_of = "json, text"});
    v.field("max_body_bytes", exchange.max_body_bytes, "The largest request, also after decompression",
            {.least = 1024, .most = 64 << 20});
    listen.describe(v);
  }
};

/// HTTP/2 begins with "PRI", which is no method of HTTP/1.
boost::asio::awaitable<void> serve_connection(Exchanges& exchanges, SourceServer::Connection& connection) {
  connection.deadline = SourceServer::Clock::now() + kIdleTimeout;
  std::string input(3, '\0');
  boost::system::error_code error;
  for (std::size_t size = 0; size < input.size() && !error;)
    size += co_await connection.stream.read_some(boost::asio::buffer(input) + size, error);
  const auto serve = input == "PRI" ? serve_http2 : serve_http1;
  if (!error) co_await serve(exchanges, connection, std::move(input));
}

class OtlpSource final : public core::Source {
 public:
  OtlpSource(ListenAddress address, ExchangeOptions options)
      : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override {
    Exchanges exchanges(options_, intake);
    SourceServer server(address_, intake.diagnostics());
    FLEXI_TRY(server.listen([&exchanges](SourceServer::Connection&
                                             connection) { return serve_connection(exchanges, connection); },
                            "h2,http/1.1"));
    intake.report_connected();
    while (!intake.stopping())
      if (const bool is_waiting = exchanges.await_commits(); !server.run(is_waiting ? 0ms : 200ms) && !is_waiting)
        intake.report_caught_up();
    // A request that is stored but not answered would be sent again.
    if (intake.flush(3s)) {
      exchanges.await_commits();
      server.run(0ms);
    }
    return core::ok();
  }

  bool redelivers() const override { return false; }
  Result<std::string> probe() override { return address_.probe(); }

 private:
  const ListenAddress address_;
  const ExchangeOptions options_;
};

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  Options options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!from.path.empty() && from.path != "v1/logs") return from.wrong("has no path: write otlp://127.0.0.1:4318");
  if (options.exchange.token.empty() &&
      std::ranges::any_of(from.options, [](auto& option) { return option.first == "token"; }))
    return from.wrong("option token must not be empty");
  FLEXI_TRY(auto address,
            ListenAddress::of(from, kConnector.default_port(from), from.scheme == "otlps", options.listen));
  return std::unique_ptr<core::Source>(std::make_unique<OtlpSource>(std::move(address), std::move(options.exchange)));
}

bool is_open(const drivers::Endpoint& from) {
  return from.option("token").empty() && drivers::tcp::accepts_any_sender(from);
}

const Guarantee kSourceGuarantee{.delivery = "at least once",
                                 .conditions = {
                                     "A request is stored in full or not at all, and succeeds only after its commit. "
                                     "If that answer is lost, the sender's retry stores its records again.",
                                 }};

}  // namespace

const Connector kConnector{
    .schemes = {"otlp", "otlps"},
    .addressing = {.default_ports = {4318, 4318}},
    .source = make_source,
    .placement = Connector::Placement::host,
    .is_open = is_open,
    .summary = "OpenTelemetry logs, received over HTTP or gRPC",
    .example = "otlp://127.0.0.1:4318",
    .order = "per request",
    .as_source = kSourceGuarantee};

}  // namespace flexi::connectors::otlp
