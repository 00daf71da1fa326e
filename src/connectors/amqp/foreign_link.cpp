// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/foreign_link.hpp"

#include <boost/asio/co_spawn.hpp>

#include "connectors/driver_names.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::amqp {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kLook{100}, kLookPatience{4'000};
constexpr std::int64_t kMostBodyBytes = 64 << 20;

template <class T>
core::awaitable<void> keep(core::awaitable<T> task, std::optional<T>* result) {
  result->emplace(co_await std::move(task));
}

core::awaitable<Result<bool>> say_good_bye(Connection* connection) {
  co_await connection->finish();
  co_return true;
}

core::awaitable<Result<bool>> opened(core::awaitable<Result<void>> task) {
  auto result = co_await std::move(task);
  if (!result) co_return result.error();
  co_return true;
}

/// What can't ever work is told from an outage.
core::Error refusal_of(const Connection& connection, const ForeignOptions& options, core::Error error) {
  const auto code = connection.closed() ? connection.closed()->code : 0;
  if (code == 403) error.kind = core::ErrorKind::permission_denied;
  if (code == 530) error.kind = core::ErrorKind::not_found;
  error.message = options.name + ": " + error.message;
  return error;
}

}  // namespace

Result<ForeignOptions> ForeignOptions::read(const drivers::Endpoint& endpoint, const std::function<void(runtime::OptionVisitor&, ForeignOptions&)>& describe) {
  ForeignOptions options{.name = endpoint.name};
  const bool tls = endpoint.scheme == "amqps";
  EndpointTls certificates;
  FLEXI_TRY(endpoint.read_options([&](runtime::OptionVisitor& v) {
    describe(v, options);
    certificates.describe(v);
  }));
  if (const auto problem = certificates.problem(tls); !problem.empty()) return endpoint.wrong(problem);
  options.connection.tls_certificate_file = certificates.files.certificate_file, options.connection.tls_key_file = certificates.files.key_file;
  options.connection.tls_ca_file = certificates.files.ca_file, options.connection.tls_verify = certificates.files.verify;
  options.connection.max_body_bytes = kMostBodyBytes;
  options.connection.connect_timeout = milliseconds(1'000);
  options.connection.handshake_timeout = milliseconds(3'000);
  for (auto& host : endpoint.hosts_or("localhost", tls ? 5671 : 5672)) {
    auto authority = runtime::net::parse_authority(host, 0);
    if (!authority) return endpoint.wrong(authority.error().message);
    Endpoint server{.host = authority.value().host, .port = authority.value().port, .tls = tls, .user = "guest", .password = "guest"};
    if (!endpoint.user.empty()) server.user = endpoint.user, server.password = endpoint.password;
    if (!endpoint.path.empty()) server.vhost = endpoint.path;
    options.servers.push_back(std::move(server));
  }
  return options;
}

core::Error no_queue(const ForeignOptions& options) {
  return core::not_found(options.name + ": there is no queue \"" + options.queue + "\" in the virtual host \"" + options.servers.front().vhost +
                         "\": declare it, durable, and send again");
}

core::Error no_exchange(const ForeignOptions& options) {
  return core::not_found(options.name + ": there is no exchange \"" + options.exchange + "\" in the virtual host \"" + options.servers.front().vhost +
                         "\": declare it, and send again");
}

ForeignLink::~ForeignLink() { close(); }

Result<std::string> ForeignLink::look(const ForeignOptions& options) {
  ChannelUser nobody;
  ForeignLink link(options, nobody);
  const auto go_on = [until = std::chrono::steady_clock::now() + kLookPatience] { return std::chrono::steady_clock::now() < until; };
  FLEXI_TRY(link.open(go_on));
  const bool is_queue = !options.queue.empty();
  amqp_queue_declare_t queue{};
  queue.queue = bytes_of(options.queue), queue.passive = 1;  // asks only
  amqp_exchange_declare_t exchange{};
  exchange.exchange = bytes_of(options.exchange), exchange.type = amqp_cstring_bytes("direct"), exchange.passive = 1;
  FLEXI_TRY(const auto there, is_queue ? link.call(AMQP_QUEUE_DECLARE_METHOD, &queue, go_on) : link.call(AMQP_EXCHANGE_DECLARE_METHOD, &exchange, go_on));
  if (there.code == 404) return is_queue ? no_queue(options) : no_exchange(options);
  if (there.refused()) return core::permission_denied(options.name + ": " + there.text);
  return is_queue ? std::to_string(there.messages) + " messages" : std::string();
}

void ForeignLink::run(milliseconds most) {
  if (loop_.stopped()) loop_.restart();
  if (loop_.poll() == 0 && loop_.run_one_for(most) != 0) loop_.poll();  // a wait of no time would not look at the socket
}

template <class T>
Result<T> ForeignLink::complete(core::awaitable<Result<T>> task, const GoOn& go_on) {
  std::optional<Result<T>> result;
  std::exception_ptr bug;
  bool ended = false;
  asio::co_spawn(loop_, keep(std::move(task), &result), [&](std::exception_ptr thrown) { bug = thrown, ended = true; });
  while (!ended) {
    run(kLook);
    if (!ended && !connection_->over() && !go_on()) connection_->fail(core::deadline_exceeded(options_.name + " did not answer in time"));
  }
  if (bug) std::rethrow_exception(bug);
  return std::move(*result);
}

void ForeignLink::close() {
  if (!connection_) return;
  (void)complete(say_good_bye(&*connection_), [] { return true; });  // it has a limit of its own
  connection_.reset();
}

Result<void> ForeignLink::connect(const Endpoint& server, const GoOn& go_on) {
  connection_.emplace(loop_.get_executor(), server, options_.connection, runtime::LogSink::none(), "flexiconnect: " + options_.name);
  auto connected = complete(opened(connection_->open()), go_on);
  if (connected) return core::ok();
  auto error = refusal_of(*connection_, options_, std::move(connected).error());
  close();
  return error;
}

Result<void> ForeignLink::open(const GoOn& go_on) {
  if (is_open()) return core::ok();
  if (connection_ && connection_->over()) close();
  Result<void> connected = core::ok();
  for (auto& server : options_.servers) {
    if (connection_) break;
    connected = connect(server, go_on);
  }
  FLEXI_TRY(connected);
  FLEXI_TRY(complete(opened(connection_->open_channel(kChannel, &user_)), go_on));
  return core::ok();
}

Result<MethodReply> ForeignLink::call(amqp_method_number_t method, void* arguments, const GoOn& go_on) {
  return complete(connection_->call(kChannel, method, arguments), go_on);
}

}  // namespace flexi::connectors::amqp
