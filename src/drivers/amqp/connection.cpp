// SPDX-License-Identifier: Apache-2.0
#include "drivers/amqp/connection.hpp"

#include <algorithm>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>

namespace flexi::drivers::amqp {

namespace asio = boost::asio;
using boost::system::error_code;
using core::Result;

namespace {

constexpr std::size_t kReadBytes = 64 * 1024;
constexpr std::size_t kKeepBytes = 1 << 20;  ///< a rare large burst doesn't stay in memory
constexpr auto kGoodByeTime = std::chrono::milliseconds(500);

core::awaitable<void> connect_into(const Endpoint* endpoint, const AmqpOptions* options, std::optional<Result<runtime::net::Stream>>* result) {
  result->emplace(co_await connect(*endpoint, *options));
}

core::awaitable<void> close_after(asio::steady_timer& timer, Connection& connection) {
  error_code ec;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ec));
  if (!ec) connection.fail(core::unavailable("RabbitMQ does not answer"));
}

}  // namespace

Connection::Connection(asio::any_io_executor executor, const Endpoint& endpoint, const AmqpOptions& options, runtime::LogSink& log, std::string name)
    : endpoint_(endpoint), options_(options), name_(std::move(name)), stream_(runtime::net::Stream::Socket(executor)), scope_(executor, "RabbitMQ connection", log), wake_(executor),
      over_timer_(executor), beat_(executor), limit_(executor), leave_limit_(executor), resume_reading_(executor) {}

Connection::~Connection() = default;

core::awaitable<Result<void>> Connection::open() {
  co_await asio::this_coro::throw_if_cancelled(false);
  if (over_) co_return *over_;
  limit_.expires_after(options_.connect_timeout * 4 + options_.handshake_timeout);
  scope_.spawn(close_after(limit_, *this));
  std::optional<Result<runtime::net::Stream>> stream;
  auto connecting = connect_into(&endpoint_, &options_, &stream);
  co_await asio::co_spawn(scope_.executor(), std::move(connecting), asio::bind_cancellation_slot(stop_connecting_.slot(), asio::use_awaitable));
  Result<void> connected = over_ ? Result<void>(*over_) : *stream ? core::ok() : Result<void>(stream->error());
  if (connected) {
    stream_ = std::move(*stream).value();
    limit_.expires_after(options_.handshake_timeout);
    scope_.spawn(close_after(limit_, *this));
    started_ = true;
    scope_.spawn(read());
    scope_.spawn(write());
    connected = co_await log_in();
  }
  limit_.cancel();
  if (!connected) {
    fail(connected.error());
    co_return *over_;
  }
  scope_.spawn(beat());
  co_return core::ok();
}

core::awaitable<Result<MethodReply>> Connection::next_connection_method() {
  co_return co_await runtime::wait_for_completion<MethodReply>(
      [this](std::shared_ptr<runtime::Completion<MethodReply>> completion) {
        if (over_) return completion->complete(*over_);
        channels_[0].waiting.push_back([completion](const Result<MethodReply>& reply) { completion->complete(reply); });
      },
      core::unavailable("cancelled"));
}

/// Source: AMQP 0-9-1 section 2.2.4, "connection"
core::awaitable<Result<void>> Connection::log_in() {
  out_.append("AMQP\0\0\x09\x01", 8);
  wake_writer();
  {
    auto started = co_await next_connection_method();
    if (!started) co_return started.error();
  }
  if (!server_) co_return server_.error();
  amqp_table_entry_t able[5]{}, about[3]{};
  const char* const names[] = {"publisher_confirms", "basic.nack", "consumer_cancel_notify", "connection.blocked", "authentication_failure_close"};
  for (int i = 0; i < 5; ++i) {
    able[i].key = amqp_cstring_bytes(names[i]);
    able[i].value.kind = AMQP_FIELD_KIND_BOOLEAN;
    able[i].value.value.boolean = 1;
  }
  about[0].key = amqp_cstring_bytes("product");
  about[0].value.value.bytes = amqp_cstring_bytes("FlexiConnect");
  about[1].key = amqp_cstring_bytes("connection_name");
  about[1].value.value.bytes = bytes_of(name_);
  about[0].value.kind = about[1].value.kind = AMQP_FIELD_KIND_UTF8;
  about[2].key = amqp_cstring_bytes("capabilities");
  about[2].value.kind = AMQP_FIELD_KIND_TABLE;
  about[2].value.value.table = {5, able};
  const auto response = std::string(1, '\0') + endpoint_.user + std::string(1, '\0') + endpoint_.password;
  amqp_connection_start_ok_t start_ok{{3, about}, amqp_cstring_bytes("PLAIN"), bytes_of(response), amqp_cstring_bytes("en_US")};
  send(0, AMQP_CONNECTION_START_OK_METHOD, &start_ok);
  {
    auto tuned = co_await next_connection_method();
    if (!tuned) co_return tuned.error();
  }
  const auto wanted = static_cast<std::uint16_t>(std::chrono::duration_cast<std::chrono::seconds>(options_.heartbeat).count());
  const auto beat = tuned_heartbeat_ == 0 ? wanted : std::min(wanted, tuned_heartbeat_);
  heartbeat_ = std::chrono::seconds(beat);
  amqp_connection_tune_ok_t tune_ok{tuned_channels_, static_cast<std::uint32_t>(frame_max_), beat};
  send(0, AMQP_CONNECTION_TUNE_OK_METHOD, &tune_ok);
  amqp_connection_open_t open{bytes_of(endpoint_.vhost), amqp_empty_bytes, 0};
  auto opened = co_await call(0, AMQP_CONNECTION_OPEN_METHOD, &open);
  if (!opened) co_return opened.error();
  co_return core::ok();
}

core::awaitable<Result<void>> Connection::open_channel(std::uint16_t number, ChannelUser* user) {
  channels_[number] = Channel{};
  channels_[number].user = user;
  channels_[number].open = true;
  amqp_channel_open_t open{amqp_empty_bytes};
  auto opened = co_await call(number, AMQP_CHANNEL_OPEN_METHOD, &open);
  if (!opened) co_return opened.error();
  if (opened.value().refused()) co_return core::unavailable("RabbitMQ refuses a channel", opened.value().text);
  co_return core::ok();
}

bool Connection::is_open(std::uint16_t number) const {
  const auto found = channels_.find(number);
  return found != channels_.end() && found->second.open;
}

core::awaitable<void> Connection::close_channel(std::uint16_t number) {
  if (over_ || !channels_[number].open) co_return;
  amqp_channel_close_t close{200, amqp_cstring_bytes("done"), 0, 0};
  (void)co_await call(number, AMQP_CHANNEL_CLOSE_METHOD, &close);
  channels_[number].open = false;
  channels_[number].user = nullptr;
}

void Connection::start_call(std::uint16_t number, amqp_method_number_t method, void* arguments, OnReply on_reply) {
  auto& channel = channels_[number];
  if (over_) return on_reply(*over_);
  if (number != 0 && !channel.open) return on_reply(core::unavailable("RabbitMQ closed the channel"));
  if (channel.waiting.empty()) channel.waits_since = std::chrono::steady_clock::now();
  channel.waiting.push_back(std::move(on_reply));
  send(number, method, arguments);
}

core::awaitable<Result<MethodReply>> Connection::call(std::uint16_t channel, amqp_method_number_t method, void* arguments) {
  co_return co_await runtime::wait_for_completion<MethodReply>(
      [=, this](std::shared_ptr<runtime::Completion<MethodReply>> completion) {
        start_call(channel, method, arguments, [completion](const Result<MethodReply>& reply) { completion->complete(reply); });
      },
      core::unavailable("cancelled"));
}

void Connection::send(std::uint16_t channel, amqp_method_number_t method, void* arguments) {
  if (over_) return;
  if (!append_method(out_, channel, method, arguments, frame_max_)) return fail(core::internal("internal error", "an AMQP method does not fit a frame"));
  wake_writer();
}

Result<void> Connection::publish(std::uint16_t channel, std::string_view exchange, std::string_view routing_key, bool mandatory, const Message& message) {
  if (over_) return *over_;
  FLEXI_TRY(append_publish(out_, channel, exchange, routing_key, mandatory, message, frame_max_));
  wake_writer();
  return core::ok();
}

Result<void> Connection::publish(std::uint16_t channel, std::string_view exchange, std::string_view routing_key, bool mandatory,
                                 amqp_basic_properties_t& properties, std::string_view body) {
  if (over_) return *over_;
  FLEXI_TRY(append_publish(out_, channel, exchange, routing_key, mandatory, properties, body, frame_max_));
  wake_writer();
  return core::ok();
}

void Connection::pause_reading(bool paused) {
  if (std::exchange(reading_paused_, paused) && !paused) resume_reading_.cancel();
}

void Connection::get(std::uint16_t channel, std::string_view queue) {
  amqp_basic_get_t get{0, bytes_of(queue), 0};
  send(channel, AMQP_BASIC_GET_METHOD, &get);
}

void Connection::ack(std::uint16_t channel, std::uint64_t tag, bool multiple) {
  amqp_basic_ack_t ack{tag, multiple};
  send(channel, AMQP_BASIC_ACK_METHOD, &ack);
}

void Connection::reject(std::uint16_t channel, std::uint64_t tag, bool requeue) {
  amqp_basic_reject_t reject{tag, requeue};
  send(channel, AMQP_BASIC_REJECT_METHOD, &reject);
}

core::awaitable<void> Connection::read() {
  co_await asio::this_coro::throw_if_cancelled(false);
  while (!over_) {
    if (reading_paused_) {
      resume_reading_.expires_at(asio::steady_timer::time_point::max());
      error_code resumed;
      co_await resume_reading_.async_wait(asio::redirect_error(asio::use_awaitable, resumed));
      continue;
    }
    const auto had = in_.size();
    in_.resize(had + kReadBytes);
    error_code ec;
    const auto size = co_await stream_.read_some(asio::buffer(in_.data() + had, kReadBytes), ec);
    in_.resize(had + size);
    if (ec || over_) {
      fail(core::unavailable("the connection to RabbitMQ was lost", endpoint_.authority() + ": " + ec.message()));
      break;
    }
    heard_ = true;
    std::string_view rest = in_;
    Frame frame;
    while (!over_) {
      const auto step = next_frame(rest, frame_max_, frame);
      if (step == FrameStep::need_more) break;
      if (step == FrameStep::malformed) {
        fail(core::unavailable("the server is not RabbitMQ", endpoint_.authority() + ": no AMQP 0-9-1 frame"));
        break;
      }
      take(frame);
      pool_.recycle();
    }
    in_.erase(0, in_.size() - rest.size());
    if (in_.empty() && in_.capacity() > kKeepBytes) in_ = std::string();
    for (auto& [number, channel] : channels_)
      if (channel.user) channel.user->on_batch_end();
  }
}

core::awaitable<void> Connection::write() {
  co_await asio::this_coro::throw_if_cancelled(false);
  while (!over_) {
    if (out_.empty()) {
      writer_waits_ = true;
      wake_.expires_at(asio::steady_timer::time_point::max());
      error_code woken;
      co_await wake_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
      writer_waits_ = false;
      continue;
    }
    writing_.swap(out_);
    error_code ec;
    co_await stream_.write(asio::buffer(writing_), ec);
    if (ec) {
      fail(core::unavailable("the connection to RabbitMQ was lost", endpoint_.authority() + ": " + ec.message()));
      break;
    }
    said_ = true;
    writing_.clear();
    if (writing_.capacity() > kKeepBytes) writing_ = std::string();
    if (user_ && !over_) user_->on_writable();
  }
}

void Connection::wake_writer() {
  if (writer_waits_) wake_.cancel();
}

/// Source: AMQP 0-9-1 section 4.2.7
core::awaitable<void> Connection::beat() {
  co_await asio::this_coro::throw_if_cancelled(false);
  int silent = 0;
  while (!over_ && heartbeat_.count() > 0) {
    beat_.expires_after(heartbeat_ / 2);
    error_code ec;
    co_await beat_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
    if (over_) break;
    silent = std::exchange(heard_, false) || reading_paused_ ? 0 : silent + 1;
    if (silent >= 4) fail(core::unavailable("RabbitMQ does not answer", endpoint_.authority() + ": no heartbeat"));
    if (waits_in_vain()) fail(core::unavailable("RabbitMQ does not answer", endpoint_.authority() + ": the connection is alive, but a command timed out"));
    // While a write hangs RabbitMQ hears no heartbeat either way; one more must not be put behind it again and again.
    if (!std::exchange(said_, false) && buffered() == 0 && !over_) {
      append_heartbeat(out_);
      wake_writer();
    }
  }
}

/// A queue whose processes hang leaves a channel without an answer for ever; an alarm, which may last, says what it is.
bool Connection::waits_in_vain() const {
  const auto latest = std::chrono::steady_clock::now() - options_.answer_timeout;
  const auto in_vain = [latest](const auto& one) { return !one.second.waiting.empty() && one.second.waits_since < latest; };
  return blocked_.empty() && std::any_of(channels_.begin(), channels_.end(), in_vain);
}

void Connection::fail(core::Error why) {
  if (over_) return;
  over_ = std::move(why);
  stop_connecting_.emit(asio::cancellation_type::terminal);
  stream_.close();
  wake_.cancel();
  resume_reading_.cancel();
  beat_.cancel();
  over_timer_.cancel();
  for (auto& [number, channel] : channels_) {
    channel.open = false;
    for (auto& on_reply : std::exchange(channel.waiting, {})) on_reply(*over_);
    if (channel.user) channel.user->on_over();
  }
}

core::awaitable<void> Connection::wait_over(std::chrono::milliseconds limit) {
  co_await asio::this_coro::throw_if_cancelled(false);
  if (over_ || leaving_) co_return;
  over_timer_.expires_after(limit);
  error_code ignored;
  co_await over_timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

void Connection::leave() {
  leaving_ = true;
  over_timer_.cancel();
  leave_limit_.expires_after(kGoodByeTime);
  scope_.spawn(close_after(leave_limit_, *this));
}

core::awaitable<void> Connection::finish() {
  co_await asio::this_coro::throw_if_cancelled(false);
  leave_limit_.cancel();
  if (!over_ && started_) {
    limit_.expires_after(kGoodByeTime);
    scope_.spawn(close_after(limit_, *this));
    amqp_connection_close_t close{200, amqp_cstring_bytes("good-bye"), 0, 0};
    (void)co_await call(0, AMQP_CONNECTION_CLOSE_METHOD, &close);
    limit_.cancel();
  }
  fail(core::unavailable("the connection to RabbitMQ was closed"));
  co_await scope_.join();
}

}  // namespace flexi::drivers::amqp
