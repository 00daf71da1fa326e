// SPDX-License-Identifier: Apache-2.0
#include "services/broker/token_gate.hpp"

#include "runtime/text/json.hpp"

namespace flexi::services::broker {

namespace actions = core::actions;
using core::Result;

namespace {

std::string token_json(const std::string& token) { return runtime::JsonWriter().begin_object().field("token", token).end_object().take(); }

core::Request whose(const std::string& token) {
  core::Request request;
  request.id = core::MessageId::generate();
  request.action = actions::kMeGet;
  request.payload = core::Json{token_json(token)};
  return request;
}

/// True, and nothing that might be meant for it: this opens all doors.
bool is_administrator(const std::string& account) { return runtime::text_of_field(account, "administrator") == "true"; }

core::Error not_asked(core::Error error) {
  if (error.kind == core::ErrorKind::unauthenticated) return error;
  error.message = "whether the token is valid can't be asked: " + error.message;
  error.sent = core::Sent::no;
  return error;
}

}  // namespace

bool TokenGate::needs_token(const std::string& action, const core::CallContext& context) const {
  return core::is_administrative(action) || is_protected_(action) || (!context.from_this_machine && is_protected_remotely_ && is_protected_remotely_(action));
}

core::awaitable<Result<core::Reply>> TokenGate::handle(core::Request request, core::CallContext context) {
  // A caller is named where the administrator's token was shown, or where this machine stands for it.
  if (context.caller.empty() && needs_token(request.action, context)) return admit(std::move(request), std::move(context));
  if (request.action == actions::kMeGet && !context.bearer.empty())
    if (auto* params = request.payload.get_if<core::Json>(); params && runtime::text_to_compare(*params) == "{}")
      request.payload.edit<core::Json>().text = token_json(context.bearer);
  context.bearer.clear();
  return inner_.handle(std::move(request), std::move(context));
}

core::awaitable<Result<core::Reply>> TokenGate::admit(core::Request request, core::CallContext context) {
  const bool administrative = core::is_administrative(request.action);
  if (context.bearer.empty()) co_return core::unauthenticated(request.action + " wants a login's token: Authorization: Bearer <token>");
  auto asking = whose(std::exchange(context.bearer, {}));
  auto account = co_await accounts_.handle(std::move(asking), context);
  if (!account) co_return not_asked(account.error());
  if (administrative) {
    if (!is_administrator(account.value().data)) co_return core::permission_denied("administration is not open to this user");
    context.caller = "admin";
  }
  co_return co_await inner_.handle(std::move(request), std::move(context));
}

}  // namespace flexi::services::broker
