// SPDX-License-Identifier: Apache-2.0
// The unary methods: bytes to a Request, to a Handler, and back.
#include <utility>

#include "transports/grpc/bulk.hpp"
#include "transports/grpc/server_follow.hpp"
#include "transports/grpc/health.hpp"
#include "transports/grpc/reflection.hpp"
#include "transports/grpc/surface.hpp"

namespace flexi::transports::grpc {

namespace actions = core::actions;

namespace {

struct Message {
  core::Request request{};
  OwnWords own{};
  std::string ignored{};  ///< names of the fields that nobody reads
};
using ReadMessage = core::Result<Message> (*)(std::string_view bytes);
using WriteAnswer = std::string (*)(ServerCall& call, core::Reply reply, const Asking& asking);

template <class Proto>
Proto& reused_message() {
  thread_local Proto message;  // read and emptied before anything suspends
  message.Clear();
  return message;
}

core::Result<Message> read_handle(std::string_view bytes) {
  auto& proto = reused_message<v1::HandleRequest>();
  FLEXI_TRY(parse(proto, bytes));
  FLEXI_TRY(auto call, take_handle(proto));
  note_unknown(proto, call.ignored);
  return Message{std::move(call.request), {call.has_via, std::move(call.id)}, std::move(call.ignored)};
}

template <class Proto>
core::Result<Message> read_payload(std::string_view bytes, std::string_view action) {
  auto& proto = reused_message<Proto>();
  FLEXI_TRY(parse(proto, bytes));
  Message message;
  message.request.action = action;
  note_unknown(proto, message.ignored);
  FLEXI_TRY(message.request.payload, take_payload(proto));
  return message;
}

core::Result<Message> read_log(std::string_view bytes) { return read_payload<v1::LogEntry>(bytes, actions::kLog); }
core::Result<Message> read_mail(std::string_view bytes) { return read_payload<v1::Email>(bytes, actions::kMail); }

core::Result<Message> read_credentials(std::string_view bytes) {
  v1::Credentials proto;  // of its own: a password is not kept
  FLEXI_TRY(parse(proto, bytes));
  Message message;
  message.request.action = actions::kAuth;
  note_unknown(proto, message.ignored);
  FLEXI_TRY(message.request.payload, take_payload(proto));
  return message;
}

core::Result<Message> read_call(std::string_view bytes) {
  v1::CallRequest proto;
  FLEXI_TRY(parse(proto, bytes));
  Message message;
  FLEXI_TRY(message.request, take_call(proto, &message.ignored));
  note_unknown(proto, message.ignored);
  return message;
}

core::Result<Message> read_log_request(std::string_view bytes) {
  auto& proto = reused_message<::logs::LogRequest>();
  FLEXI_TRY(parse(proto, bytes));
  Message message;
  message.request.action = actions::kLog;
  note_unknown(proto, message.ignored);
  FLEXI_TRY(message.request.payload, take_payload(*proto.mutable_logentry(), "logEntry."));
  return message;
}

std::string write_own_reply(ServerCall&, core::Reply reply, const Asking& asking) {
  auto& proto = reused_message<v1::Reply>();
  write_reply(proto, std::move(reply), asking.id, asking.action);
  return proto.SerializeAsString();
}

/// The answer of the Go system's logger has one word for every success; the rest stands in the trailers.
std::string write_log_response(ServerCall& call, core::Reply reply, const Asking& asking) {
  auto& trailers = call.trailing_metadata();
  trailers.add(keys::kId, reply.id.empty() ? asking.id : reply.id);
  if (!reply.way.empty()) trailers.add(keys::kWay, reply.way);
  if (reply.duplicate) trailers.add(keys::kDuplicate, "true");
  ::logs::LogResponse proto;
  proto.set_result("logged!");
  return proto.SerializeAsString();
}

core::awaitable<UnaryAnswer> answer(const Surface& surface, ServerCall& call, Handlers handlers, ReadMessage read, WriteAnswer write, std::string bytes) {
  Asking asking;
  asking.trace = call.context().trace;
  UnaryAnswer result;
  auto message = read(bytes);
  if (!message) {
    result.status = refuse(surface, call, asking, message.error());
    co_return result;
  }
  std::string().swap(bytes);
  if (!message.value().ignored.empty()) call.trailing_metadata().add(keys::kIgnored, message.value().ignored);
  auto& request = message.value().request;
  auto context = admit_call(surface, call, handlers, message.value().own, request, asking);
  if (!context) {
    result.status = refuse(surface, call, asking, context.error());
    co_return result;
  }
  auto reply = co_await handlers.handler_of(asking.action).handle(std::move(request), std::move(context.value()));
  if (!reply) {
    result.status = refuse(surface, call, asking, reply.error());
  } else if (reply.value().events) {
    result.status = refuse(surface, call, asking, core::invalid_argument("the action " + asking.action + " returns a stream: call Actions.Follow"));
  } else {
    result.message = write(call, std::move(reply.value()), asking);
  }
  co_return result;
}

/// Registers the methods of one server, and remembers their services.
class Registration {
 public:
  Registration(MethodTable& table, std::shared_ptr<const Surface> surface) : table_(table), surface_(std::move(surface)) {}

  void unary(const std::string& service, const char* method, Handlers handlers, ReadMessage read, WriteAnswer write = write_own_reply) {
    note(service);
    auto call = [surface = surface_, handlers, read, write](ServerCall& call, std::string bytes) {
      return answer(*surface, call, handlers, read, write, std::move(bytes));
    };
    table_.add_unary("/" + service + "/" + method, std::move(call));
  }
  void bulk(const std::string& service, const char* method, Handlers handlers, ReadBulk read) {
    note(service);
    auto call = [surface = surface_, handlers, read](ServerCall& call) { return run_bulk(*surface, call, handlers, read); };
    table_.add_stream("/" + service + "/" + method, std::move(call));
  }
  void follow(const std::string& service, const char* method, Handlers handlers) {
    note(service);
    auto call = [surface = surface_, handlers](ServerCall& call) { return run_follow(*surface, call, handlers); };
    table_.add_stream("/" + service + "/" + method, std::move(call), Lasts::subscription);
  }
  std::vector<std::string> take_services() { return std::move(services_); }

 private:
  void note(const std::string& service) {
    if (services_.empty() || services_.back() != service) services_.push_back(service);
  }

  MethodTable& table_;
  std::shared_ptr<const Surface> surface_;
  std::vector<std::string> services_;
};

}  // namespace

void add_methods(MethodTable& table, const GrpcServerOptions& options, const Ingress& ingress) {
  silence_protobuf();
  auto surface = std::make_shared<const Surface>(Surface{ingress.process, house_of(ingress, core::Via::grpc, options.default_timeout, options.max_timeout),
                                                         static_cast<std::size_t>(options.max_bulk_in_flight)});
  const Handlers broker{.broker = ingress.broker}, any{ingress.broker, ingress.services, ingress.added};
  Registration methods(table, surface);
  if (ingress.broker) {
    methods.unary("flexiconnect.v1.Broker", "Handle", broker, read_handle);
    methods.bulk("flexiconnect.v1.Broker", "HandleStream", broker, read_numbered_request);
  }
  if (ingress.services) {
    methods.unary("flexiconnect.v1.Authentication", "Authenticate", any, read_credentials);
    methods.unary("flexiconnect.v1.Logger", "WriteLog", any, read_log);
    methods.bulk("flexiconnect.v1.Logger", "WriteLogs", any, read_numbered_log);
    methods.unary("flexiconnect.v1.Mail", "Send", any, read_mail);
  }
  if (ingress.broker || ingress.services) {
    methods.unary("flexiconnect.v1.Actions", "Call", any, read_call);
    methods.follow("flexiconnect.v1.Actions", "Follow", any);
    methods.unary("logs.LogService", "WriteLog", any, read_log_request, write_log_response);
  }
  auto services = methods.take_services();
  services.push_back("grpc.health.v1.Health");
  add_health(table, ingress.process.readiness, services);
  services.push_back("grpc.reflection.v1.ServerReflection");
  services.push_back("grpc.reflection.v1alpha.ServerReflection");
  add_reflection(table, std::move(services));
}

}  // namespace flexi::transports::grpc
