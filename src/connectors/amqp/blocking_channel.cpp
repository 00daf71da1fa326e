// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/blocking_channel.hpp"

#include <boost/asio/co_spawn.hpp>
#include <exception>
#include <utility>

namespace flexi::connectors::amqp {

using core::Result;
using drivers::amqp::bytes_of;
using drivers::amqp::MethodReply;

namespace {

constexpr std::chrono::milliseconds kWaitStep{100}, kProbeTimeout{4'000};

template <class T>
core::awaitable<void> store_result(core::awaitable<T> task, std::optional<T>* result) {
  result->emplace(co_await std::move(task));
}

}  // namespace

Result<std::string> BlockingChannel::probe(const Address& address) {
  drivers::amqp::ChannelUser ignored;
  BlockingChannel channel(address, ignored);
  const auto in_time = [deadline = Clock::now() + kProbeTimeout] { return Clock::now() < deadline; };
  FLEXI_TRY(channel.open(in_time));
  const bool is_queue = !address.queue.empty();
  amqp_queue_declare_t queue{.queue = bytes_of(address.queue), .passive = 1};
  amqp_exchange_declare_t exchange{.exchange = bytes_of(address.exchange), .type = bytes_of("direct"), .passive = 1};
  FLEXI_TRY(const auto reply, is_queue ? channel.call(AMQP_QUEUE_DECLARE_METHOD, &queue, in_time)
                                       : channel.call(AMQP_EXCHANGE_DECLARE_METHOD, &exchange, in_time));
  if (reply.code == AMQP_NOT_FOUND) return address.missing();
  if (reply.refused()) return core::permission_denied(address.name + ": " + reply.text);
  return is_queue ? std::to_string(reply.messages) + " messages" : std::string();
}

void BlockingChannel::poll(std::chrono::milliseconds timeout) {
  if (loop_.stopped()) loop_.restart();
  // run_one_for(0) alone would not check the socket.
  if (loop_.poll() == 0 && loop_.run_one_for(timeout) != 0) loop_.poll();
}

void BlockingChannel::run(core::awaitable<void> task, const KeepWaiting& keep_waiting) {
  std::optional<std::exception_ptr> outcome;
  boost::asio::co_spawn(loop_, std::move(task), [&outcome](const std::exception_ptr& thrown) { outcome = thrown; });
  while (!outcome) {
    poll(kWaitStep);
    if (!outcome && !keep_waiting()) connection_->fail(core::unavailable("RabbitMQ did not answer in time"));
  }
  if (*outcome) std::rethrow_exception(*outcome);
}

template <class T>
Result<T> BlockingChannel::result_of(core::awaitable<Result<T>> task, const KeepWaiting& keep_waiting) {
  std::optional<Result<T>> result;
  run(store_result(std::move(task), &result), keep_waiting);
  if (result->has_error()) result->error().message.insert(0, address_.name + ": ");
  return std::move(*result);
}

void BlockingChannel::close() {
  if (!connection_) return;
  connection_->pause_reading(false);
  run(connection_->finish(), [] { return true; });
  connection_.reset();
}

Result<void> BlockingChannel::connect(const drivers::amqp::Endpoint& server, const KeepWaiting& keep_waiting) {
  connection_.emplace(loop_.get_executor(), server, address_.connection, runtime::LogSink::none(),
                      "flexiconnect: " + address_.name);
  auto result = result_of(connection_->open(), keep_waiting);
  if (result) return result;
  const auto code = connection_->closed() ? connection_->closed()->code : 0;
  if (code == AMQP_ACCESS_REFUSED) result.error().kind = core::ErrorKind::permission_denied;
  if (code == AMQP_NOT_ALLOWED) result.error().kind = core::ErrorKind::not_found;
  close();
  return result;
}

Result<void> BlockingChannel::open(const KeepWaiting& keep_waiting) {
  if (is_open()) return core::ok();
  if (connection_ && connection_->over()) close();
  for (auto untried = address_.servers.size(); !connection_;) {
    auto result = connect(address_.servers[next_server_], keep_waiting);
    if (result) break;
    next_server_ = (next_server_ + 1) % address_.servers.size();
    if (--untried == 0 || !keep_waiting()) return result;
  }
  return result_of(connection_->open_channel(kNumber, &user_), keep_waiting);
}

Result<MethodReply> BlockingChannel::call(amqp_method_number_t method, void* arguments,
                                          const KeepWaiting& keep_waiting) {
  return result_of(connection_->call(kNumber, method, arguments), keep_waiting);
}

}  // namespace flexi::connectors::amqp
