// SPDX-License-Identifier: Apache-2.0
// The objects that a server exports, as schemas/flexiconnect.capnp has them.
#include <kj/debug.h>

#include <map>

#include "transports/rpc/server_connection.hpp"

namespace flexi::transports::rpc {

namespace {

/// Answers by the rules of its connection. Every call may be cancelled, and gives its parameters back as soon as they are read.
template <class Server>
class Object : public Server {
 public:
  Object(std::shared_ptr<ServerConnection> connection, const Exported& exported) : connection_(std::move(connection)), exported_(exported) {}

 protected:
  ~Object() = default;
  kj::Promise<void> answer(auto& context, core::Result<Plan> plan, kj::Maybe<schema::EventSink::Client> events = nullptr) {
#if CAPNP_VERSION_MAJOR == 0  // later versions take it from the schema
    context.allowCancellation();
#endif
    context.releaseParams();
    return connection_->answer(std::move(plan), [context](capnp::MessageSize size) mutable { return context.initResults(size); }, kj::mv(events));
  }
  const CallRules& rules() const { return connection_->rules(); }

  const std::shared_ptr<ServerConnection> connection_;
  const Exported& exported_;
};

class LoggerObject final : public Object<schema::Logger::Server> {
  using Object::Object;
  kj::Promise<void> logInfo(LogInfoContext context) override {
    const auto params = context.getParams();
    return answer(context, plan_log(exported_, params.getEntry(), claims_of(params.getMeta()), rules()));
  }
};

class AuthenticationObject final : public Object<schema::Authentication::Server> {
  using Object::Object;
  kj::Promise<void> authenticate(AuthenticateContext context) override {
    const auto params = context.getParams();
    return answer(context, plan_authentication(exported_, params.getCredentials(), claims_of(params.getMeta()), rules()));
  }
};

class MailObject final : public Object<schema::Mail::Server> {
  using Object::Object;
  kj::Promise<void> send(SendContext context) override {
    const auto params = context.getParams();
    return answer(context, plan_mail(exported_, params.getMail(), claims_of(params.getMeta()), rules()));
  }
};

class BrokerObject final : public Object<schema::Broker::Server> {
  using Object::Object;
  kj::Promise<void> handle(HandleContext context) override {
    const auto params = context.getParams();
    return answer(context, plan_broker(exported_, params.getRequest(), claims_of(params.getMeta()), rules()));
  }
};

class ActionsObject final : public Object<schema::Actions::Server> {
  using Object::Object;
  kj::Promise<void> call(CallContext context) override {
    const auto params = context.getParams();
    kj::Maybe<schema::EventSink::Client> events;
    if (params.hasEvents()) events = params.getEvents();
    return answer(context, plan_action(exported_, view(params.getAction()), view(params.getPayload()), claims_of(params.getMeta()), rules()), kj::mv(events));
  }
};

/// Gives out each object once: however often a client asks, its connection's tables hold one entry for it.
class ExportTableObject final : public schema::ExportTable::Server {
 public:
  explicit ExportTableObject(std::shared_ptr<ServerConnection> connection) : connection_(std::move(connection)) {}

  kj::Promise<void> get(GetContext context) override {
    const auto name = view(context.getParams().getName());
    const auto* exported = connection_->registry().find(name);
    if (!exported) return KJ_EXCEPTION(UNIMPLEMENTED, "no object of this name is exported here");
    auto made = made_.find(name);
    if (made == made_.end()) made = made_.emplace(std::string(name), make(*exported)).first;
    context.initResults(capnp::MessageSize{8, 1}).setObject(made->second);
    return kj::READY_NOW;
  }

  kj::Promise<void> list(ListContext context) override {
    const auto& all = connection_->registry().all();
    auto names = context.getResults().initNames(static_cast<unsigned>(all.size()));
    unsigned i = 0;
    for (auto& [name, exported] : all) names.set(i++, capnp::Text::Reader(name.data(), name.size()));
    return kj::READY_NOW;
  }

 private:
  capnp::Capability::Client make(const Exported& exported) const {
    switch (exported.type) {
      case ObjectType::logger: return schema::Logger::Client(kj::heap<LoggerObject>(connection_, exported));
      case ObjectType::authentication: return schema::Authentication::Client(kj::heap<AuthenticationObject>(connection_, exported));
      case ObjectType::mail: return schema::Mail::Client(kj::heap<MailObject>(connection_, exported));
      case ObjectType::broker: return schema::Broker::Client(kj::heap<BrokerObject>(connection_, exported));
      case ObjectType::actions: return schema::Actions::Client(kj::heap<ActionsObject>(connection_, exported));
    }
    KJ_UNREACHABLE;
  }

  const std::shared_ptr<ServerConnection> connection_;
  std::map<std::string, capnp::Capability::Client, std::less<>> made_;
};

}  // namespace

schema::ExportTable::Client make_export_table(std::shared_ptr<ServerConnection> connection) { return kj::heap<ExportTableObject>(std::move(connection)); }

}  // namespace flexi::transports::rpc
