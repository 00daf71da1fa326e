// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources: it includes librabbitmq's headers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <vector>

#include "connectors/driver_names.hpp"
#include "drivers/amqp/connection.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::amqp {

using drivers::amqp::Endpoint;

/// Where a foreign RabbitMQ is, and what is wanted of it.
struct ForeignOptions {
  std::string name{};                ///< as people are shown it
  std::vector<Endpoint> servers{};   ///< of one cluster: any will do
  AmqpOptions connection{};
  std::string queue{}, exchange{}, key{};
  std::int64_t prefetch = 500;

  /// @return invalid_argument that says what is wrong with the address
  static core::Result<ForeignOptions> read(const drivers::Endpoint& endpoint, const std::function<void(runtime::OptionVisitor&, ForeignOptions&)>& describe);
};

/// What to say of a queue, or an exchange, that is not there.
core::Error no_queue(const ForeignOptions& options);
core::Error no_exchange(const ForeignOptions& options);

/// What travels of a message beside its body and headers, by the header's name in Content and the property's in AMQP.
inline constexpr std::pair<std::string_view, std::string Message::*> kProperties[] = {
    {"content-encoding", &Message::content_encoding}, {"correlation-id", &Message::correlation_id}, {"reply-to", &Message::reply_to}, {"type", &Message::type}};

/// One channel to a RabbitMQ that is not ours, for a thread that waits for it: its event loop runs while that thread is in here.
/// Lifetime/threads: one thread, but for the constructor
class ForeignLink {
 public:
  using GoOn = std::function<bool()>;  ///< asked now and then while something is waited for; false: it is given up
  static constexpr std::uint16_t kChannel = 1;

  /// @param user told what comes over the channel, while a call in here runs; outlives this
  ForeignLink(const ForeignOptions& options, ChannelUser& user) : options_(options), user_(user) {}
  ~ForeignLink();
  /// Source::look()
  static core::Result<std::string> look(const ForeignOptions& options);

  /// Connects to the first server that takes us, where there is no connection, and opens the channel, where it is closed.
  /// @return permission_denied for a refused login, not_found for a missing virtual host, else unavailable
  core::Result<void> open(const GoOn& go_on);
  bool is_open() const { return connection_ && !connection_->over() && connection_->is_open(kChannel); }
  /// @return MethodReply, refused() where RabbitMQ closed the channel for it; unavailable where the connection is over
  core::Result<MethodReply> call(amqp_method_number_t method, void* arguments, const GoOn& go_on);
  /// Tells the user what has come; waits for the first of it.
  void run(std::chrono::milliseconds most);
  /// Says good-bye, and sends what has not left.
  void close();
  Connection& operator*() { return *connection_; }
  Connection* operator->() { return &*connection_; }

 private:
  core::Result<void> connect(const Endpoint& server, const GoOn& go_on);
  /// Runs a task to its end.
  template <class T>
  core::Result<T> complete(core::awaitable<core::Result<T>> task, const GoOn& go_on);

  const ForeignOptions& options_;
  ChannelUser& user_;
  boost::asio::io_context loop_{1};
  std::optional<Connection> connection_;
};

}  // namespace flexi::connectors::amqp
