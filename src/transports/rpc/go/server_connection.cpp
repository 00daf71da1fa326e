// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/server_connection.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>

#include "drivers/wire/service_answer.hpp"

namespace flexi::transports::rpc::go {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// Calls of one connection that run at once: as many as a process never refuses for being too many (broker.concurrency).
constexpr std::int64_t kAtOnce = 64;
constexpr std::size_t kGoEnvelopeBytes = 64 * 1024;  // of a call beside its payload: type definitions, ids, token

std::unique_ptr<ServerCodec> make_codec(Protocol protocol, const RpcServerOptions& options, const Registry& registry) {
  const auto max_bytes = static_cast<std::size_t>(options.max_payload_bytes) + kGoEnvelopeBytes;
  MethodLookup lookup = [&registry](std::string_view method) { return takes_of(registry, method); };
  return protocol == Protocol::json ? make_json_codec(max_bytes, std::move(lookup))
                                    : make_gob_codec(max_bytes, std::move(lookup));
}

}  // namespace

/// A call that a handler runs.
struct GoServerConnection::Call {
  CallHead head;
  Takes takes = Takes::nothing;
  Plan plan;
  std::string action, id;
  asio::cancellation_signal* signal = nullptr;  ///< while the handler runs
  Cancelled cancelled = Cancelled::no;
  std::list<std::shared_ptr<Call>>::iterator where{};
};

GoServerConnection::GoServerConnection(ServerShard& shard, runtime::net::Stream stream, Protocol protocol,
                                       const std::string& head, From from, std::string client)
    : shard_(shard), options_(shard.shared().options), client_(std::move(client)),
      rules_{shard.shared().house, from, client_, options_.max_payload_bytes},
      codec_(make_codec(protocol, options_, shard.shared().registry)), stream_(shard.scope(), std::move(stream)),
      changed_(shard.executor(), asio::steady_timer::time_point::max()), heard_at_(Clock::now()),
      message_since_(heard_at_) {
  codec_->incoming().append(head);
}

GoServerConnection::~GoServerConnection() = default;

asio::awaitable<void> GoServerConnection::run() {
  const auto self = shared_from_this();
  co_await asio::this_coro::throw_if_cancelled(false);
  stream_.on_written([this] { changed_.cancel(); });
  for (bool open = true; open;) {
    work();
    if (stream_.ended()) break;
    if (!full_) open = co_await stream_.read(codec_->incoming());
    else if (!has_room()) co_await wait();
  }
  // Who has left may have sent more than could be taken at once: it is done, as Go's server does it.
  for (work(); !calls_.empty() || full_; work()) co_await wait();
  while (flushing_) co_await asio::post(shard_.executor(), asio::use_awaitable);
  co_await stream_.finish(Stream::Linger::yes);
}

asio::awaitable<void> GoServerConnection::wait() {
  error_code ec;
  co_await changed_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
}

/// Whether another call may begin: one that asks for much is answered later, not refused.
bool GoServerConnection::has_room() const {
  return static_cast<std::int64_t>(calls_.size()) < std::min(options_.max_connection_calls, kAtOnce) &&
         static_cast<std::int64_t>(stream_.unsent()) < options_.max_unsent_bytes;
}

/// Begins what has come, as far as there is room, and writes what is answered already.
void GoServerConnection::work() {
  ClientCall call;
  full_ = false;
  working_ = true;
  const auto size = codec_->incoming().size();
  while (size != 0 && !(full_ = !has_room())) {
    const auto step = codec_->next(call);
    if (step == ServerCodec::Step::call) {
      heard_at_ = message_since_ = Clock::now();
      begin(call);
      continue;
    }
    if (step == ServerCodec::Step::malformed && !stream_.broken()) {
      shard_.shared().log.debug("closing a Go client's connection after an error",
                                {{"client", client_}, {"error", call.problem}});
      if (!call.head.method.empty()) refuse(call.head, core::invalid_argument(call.problem));
      codec_->incoming().drop(codec_->incoming().size());
      stream_.end();
    }
    break;
  }
  working_ = false;
  stream_.flush();
}

std::optional<core::Error> GoServerConnection::refusal() const {
  if (shard_.draining()) return core::unavailable("the server is stopping");
  if (shard_.shared().calls.load(std::memory_order_relaxed) < options_.max_calls) return std::nullopt;
  auto error = core::overloaded("too many concurrent calls on this server");
  error.retry_after = std::chrono::seconds(1);
  return error;
}

void GoServerConnection::begin(ClientCall& client_call) {
  auto plan = plan_of(shard_.shared().registry, client_call, rules_);
  if (plan)
    if (auto error = refusal()) plan = *error;
  if (!plan) {
    if (client_call.head.method != kHello) shard_.count(false);
    return refuse(client_call.head, plan.error());
  }
  auto call = std::make_shared<Call>();
  call->head = std::move(client_call.head);
  call->takes = client_call.takes;
  call->plan = std::move(plan.value());
  if (const auto* entry = call->plan.request.payload.get_if<core::LogEntry>()) call->plan.log_name = entry->name;
  call->action = call->plan.request.action;
  call->id = call->plan.request.id.str();
  call->where = calls_.insert(calls_.end(), call);
  shard_.shared().calls.fetch_add(1, std::memory_order_relaxed);
  shard_.calls().run([&](asio::cancellation_signal& signal) { return run_call(shared_from_this(), call, &signal); });
}

asio::awaitable<void> GoServerConnection::run_call(std::shared_ptr<GoServerConnection> self, std::shared_ptr<Call> call,
                                                   asio::cancellation_signal* signal) {
  co_await asio::this_coro::throw_if_cancelled(false);
  call->signal = signal;
  std::optional<core::Result<core::Reply>> result;
  try {
    result.emplace(co_await call->plan.handler->handle(std::move(call->plan.request), call->plan.context));
  } catch (const std::exception& e) {
    result.emplace(core::internal("internal error", e.what()));
  }
  call->signal = nullptr;
  if (call->cancelled != Cancelled::no && !*result) {
    auto error = call->cancelled == Cancelled::stopping
                     ? core::unavailable("the server is stopping")
                     : core::deadline_exceeded("the request was not answered in time");
    error.sent = core::Sent::maybe;
    error.way = std::move(result->error().way);
    result.emplace(std::move(error));
  }
  self->calls_.erase(call->where);
  self->shard_.shared().calls.fetch_sub(1, std::memory_order_relaxed);
  self->finish(*call, *result);
  self->changed_.cancel();
}

void GoServerConnection::finish(const Call& call, core::Result<core::Reply>& result) {
  if (result && result.value().events)
    result = core::unimplemented("Go's RPC does not support streaming: use GET /logs/tail or gRPC");
  if (!result)
    log_failure(shard_.shared().log, {call.action, call.id, call.plan.context.trace, call.plan.own_call},
                result.error());
  if (!result && call.plan.object == ObjectType::broker && result.error().kind == core::ErrorKind::unimplemented)
    result.error().kind =
        core::ErrorKind::invalid_argument;  // the contract's: an unknown action is the caller's mistake there
  shard_.count(result.has_value());
  if (stream_.broken()) return;
  if (!result) return refuse(call.head, result.error());
  const auto& reply = result.value();
  // The contract's words for an entry that came by RPC; a broker that was told the way says how it went.
  const bool stored_here =
      call.action == core::actions::kLog && (call.takes == Takes::log || call.plan.object != ObjectType::broker);
  const auto words = stored_here ? "Processed payload via RPC:" + call.plan.log_name : reply.message;
  if (call.takes == Takes::log) codec_->answer(stream_.output(), call.head, words);
  else
    codec_->answer(stream_.output(), call.head,
                   ActionReply{.message = words,
                               .data = reply.data,
                               .id = response_id(result, call.id),
                               .way = reply.way,
                               .duplicate = reply.duplicate,
                               .next = reply.next,
                               .login_token = reply.token,
                               .remarks = reply.remarks,
                               .extra = reply.extra});
  flush_soon();
}

void GoServerConnection::refuse(const CallHead& head, const core::Error& error) {
  const auto retry_after = error.retry_after.value_or(std::chrono::milliseconds(0)).count();
  const bool going_away = shard_.draining() && error.kind == core::ErrorKind::unavailable;
  // Without words it would be no error.
  const auto words = error.message.empty() ? core::to_string(error.kind) : std::string_view(error.message);
  codec_->refuse(stream_.output(), head, words,
                 {core::to_string(error.kind), retry_after, error.sent == core::Sent::maybe, going_away,
                  error.declined});
  flush_soon();
}

/// What ends in one turn of the loop is written at once.
void GoServerConnection::flush_soon() {
  if (working_ || std::exchange(flushing_, true)) return;
  asio::post(shard_.executor(), [self = shared_from_this()] {
    self->flushing_ = false;
    self->stream_.flush();
    self->changed_.cancel();
  });
}

void GoServerConnection::tick(Clock::time_point now) {
  const auto self = shared_from_this();
  stream_.tick(now, options_.write_timeout);
  if (!calls_.empty()) heard_at_ = now;
  if (!codec_->in_call() || full_) message_since_ = now;
  const bool stuck = now >= message_since_ + options_.message_timeout;
  const bool idle = now >= heard_at_ + options_.go_idle_timeout;
  const bool drained = shard_.draining() && calls_.empty() && now >= shard_.linger_until();
  if (!stream_.ended() && (stuck || idle || drained)) stream_.end();
  const bool stop = now >= shard_.stop_at();
  // A cancelled call may end, and leave the list, inside the emit.
  for (auto it = calls_.begin(); it != calls_.end();) {
    const auto call = *it++;
    if (!call->signal) continue;
    if (call->cancelled == Cancelled::no && stop) call->cancelled = Cancelled::stopping;
    else if (call->cancelled == Cancelled::no && now >= call->plan.context.deadline)
      call->cancelled = Cancelled::deadline;
    // At every tick again: a handler between two waits does not notice the first.
    if (call->cancelled != Cancelled::no) call->signal->emit(asio::cancellation_type::terminal);
  }
}

}  // namespace flexi::transports::rpc::go
