// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/client_connection.hpp"

#include "drivers/wire/json_codec.hpp"
#include "runtime/net/balancer.hpp"
#include "transports/driver_names.hpp"

namespace flexi::transports::rpc {

namespace asio = boost::asio;
namespace actions = core::actions;

namespace {

constexpr std::chrono::hours kNoWriteTimeout{24};  // each call has its deadline

NetworkLimits limits_of(const RpcClientOptions& options) {
  return {.max_message_bytes = static_cast<std::size_t>(options.max_answer_bytes), .max_unsent_bytes = std::size_t(64) << 20};
}

bool tails(const core::Request& request) { return request.action.ends_with(".tail"); }

}  // namespace

/// The peer's exported objects: each is asked for once, together with the first call on it.
struct ClientConnection::Objects {
  explicit Objects(schema::ExportTable::Client t) : table(kj::mv(t)) {}

  template <class Interface>
  typename Interface::Client& get(kj::Maybe<typename Interface::Client>& known, const char* name) {
    if (known == nullptr) {
      auto request = table.getRequest(capnp::MessageSize{8, 0});
      request.setName(name);
      known = request.send().getObject().template castAs<Interface>();
    }
    return KJ_ASSERT_NONNULL(known);
  }

  schema::ExportTable::Client table;
  kj::Maybe<schema::Logger::Client> logger;
  kj::Maybe<schema::Authentication::Client> authentication;
  kj::Maybe<schema::Mail::Client> mail;
  kj::Maybe<schema::Actions::Client> actions;
};

ClientConnection::ClientConnection(ClientShared& shared, Endpoint endpoint) : PeerConnection(shared.peer, std::move(endpoint)), shared_(shared) {}

ClientConnection::~ClientConnection() = default;

asio::awaitable<void> ClientConnection::serve(runtime::net::Stream stream) {
  connection_.emplace(shared_.loop, shared_.peer.scope, std::move(stream), two::Side::CLIENT, limits_of(shared_.options));
  rpc_.emplace(capnp::makeRpcClient(connection_->network()));
  capnp::MallocMessageBuilder peer(4);
  auto id = peer.initRoot<two::VatId>();
  id.setSide(two::Side::SERVER);
  objects_ = std::make_unique<Objects>(rpc_->bootstrap(id).castAs<schema::ExportTable>());
  up();
  co_await connection_->run();
  down(core::unavailable("the connection to the service broke"));
  for (auto& weak : tails_)
    if (auto tail = weak.lock()) tail->end(core::unavailable("the connection to the service broke"));
  connection_->network().mute();
  destroy_quietly(shared_.peer.log, [this] { objects_.reset(); });
  destroy_quietly(shared_.peer.log, [this] { rpc_.reset(); });
  shared_.loop->run();
  co_await connection_->finish(RpcConnection::Linger::no);
  co_await wait_for_calls();
  connection_.reset();
}

/// Puts the request on the connection.
capnp::RemotePromise<schema::Answer> ClientConnection::send(const core::Request& request, const core::CallContext& context,
                                                            const std::shared_ptr<EventQueue>& events) {
  const auto size = size_of(request, context);
  const auto& shown = shared_.shown;
  if (auto* entry = request.payload.get_if<core::LogEntry>(); entry && request.action == actions::kLog) {
    auto message = objects_->get<schema::Logger>(objects_->logger, "Logger").logInfoRequest(size);
    write_text_fields(message.initEntry(), *entry);
    write_metadata(message.initMeta(), request, context, shown);
    return message.send();
  }
  if (auto* credentials = request.payload.get_if<core::Credentials>(); credentials && request.action == actions::kAuth) {
    auto message = objects_->get<schema::Authentication>(objects_->authentication, "Authentication").authenticateRequest(size);
    write_text_fields(message.initCredentials(), *credentials);
    write_metadata(message.initMeta(), request, context, shown);
    return message.send();
  }
  if (auto* mail = request.payload.get_if<core::Mail>(); mail && request.action == actions::kMail) {
    auto message = objects_->get<schema::Mail>(objects_->mail, "Mail").sendRequest(size);
    write_text_fields(message.initMail(), *mail);
    write_metadata(message.initMeta(), request, context, shown);
    return message.send();
  }
  auto message = objects_->get<schema::Actions>(objects_->actions, "Actions").callRequest(size);
  message.setAction(capnp::Text::Reader(request.action.data(), request.action.size()));
  const auto json = payload_to_json(request.payload);
  message.setPayload(capnp::Text::Reader(json.data(), json.size()));
  write_metadata(message.initMeta(), request, context, shown);
  if (events) message.setEvents(EventQueue::make_sink(events));
  return message.send();
}

/// A connection that ended because the peer said so ended for the peer's reason.
core::Error ClientConnection::broken(const kj::Exception& exception) const {
  auto error = error_of(exception, core::Sent::maybe);
  if (exception.getType() == kj::Exception::Type::DISCONNECTED && connection_)
    if (auto& aborted = connection_->network().guard().aborted(); aborted && aborted->getType() == kj::Exception::Type::OVERLOADED)
      error = error_of(*aborted, core::Sent::maybe);
  if (connection_ && !connection_->lost().empty()) error.detail = connection_->lost();
  if (!error.detail.empty()) error.detail = runtime::net::to_authority(endpoint()) + ": " + error.detail;
  return error;
}

core::awaitable<core::Result<core::Reply>> ClientConnection::call(const core::Request& request, const core::CallContext& context, bool& going_away) {
  if (!up_now()) co_return core::unavailable("the connection to the service broke");
  const auto self = shared_from_this();
  std::shared_ptr<EventQueue> events;
  if (tails(request)) {
    events = std::make_shared<EventQueue>(shared_.peer.scope.executor(), static_cast<std::size_t>(shared_.options.event_buffer));
    std::erase_if(tails_, [](auto& tail) { return tail.expired(); });
    tails_.push_back(events);
  }
  std::optional<core::Result<core::Reply>> reply;
  // Dropped with this frame: that tells the peer that nobody waits, and keeps the callbacks from a frame that is gone.
  kj::Promise<void> pending = nullptr;
  const auto began = Clock::now();
  Deadlines::Watch watch(shared_.peer.deadlines, context.deadline, core::Sent::maybe);
  auto start = [&](std::shared_ptr<runtime::Completion<void>> waiting) {
    watch.wait_for(waiting);
    auto failure = kj::runCatchingExceptions([&] {
      pending = send(request, context, events)
                    .then(
                        [&, waiting](capnp::Response<schema::Answer>&& answer) {
                          reply.emplace(read_answer(answer));
                          if (answer.isError()) going_away = answer.getError().getGoingAway();
                          else if (events && answer.getOk().hasSubscription()) events->subscribed(answer.getOk().getSubscription());
                          shared_.answers.came(waiting);
                        })
                    .eagerlyEvaluate([&, waiting](kj::Exception&& e) {
                      reply.emplace(broken(e));
                      shared_.answers.came(waiting);
                    });
    });
    KJ_IF_MAYBE(e, failure) {
      reply.emplace(broken(*e));
      waiting->complete(core::ok());
    }
  };
  const Running running(*this);
  const auto woken = co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(core::Sent::maybe));
  if (watch.expired() && connection_) expired(began, connection_->last_read());
  if (!woken) co_return woken.error();
  if (*reply && events) reply->value().events = EventQueue::make_stream(std::move(events));
  co_return std::move(*reply);
}

void ClientConnection::close() {
  if (connection_) connection_->end();
}

void ClientConnection::tick(Clock::time_point now) {
  if (!connection_) return;
  connection_->tick(now, kNoWriteTimeout);
  bool reading = false;
  for (auto& weak : tails_)
    if (auto tail = weak.lock()) reading = reading || !tail->closed();
  if (!reading) close_where_unused(now);
}

}  // namespace flexi::transports::rpc
