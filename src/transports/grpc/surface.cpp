// SPDX-License-Identifier: Apache-2.0
#include "transports/grpc/surface.hpp"

namespace flexi::transports::grpc {

core::Result<core::CallContext> admit_call(const Surface& surface, const ServerCall& call, const Handlers& handlers, const OwnWords& own, core::Request& request,
                                           Asking& asking) {
  asking.action = request.action;
  auto claims = claims_of(call);
  claims.door = handlers.door_to(request.action);
  claims.action = request.action;
  if (own.id) claims.own_key = *own.id;
  if (own.has_via) claims.own_via = request.via;
  claims.own_ack = request.ack;
  claims.timeout = own.timeout;
  FLEXI_TRY(auto admitted, admit(claims, surface.house));
  core::CallContext context;
  asking.own_call = admitted.own_call;
  std::move(admitted).complete(request, context);
  asking.id = request.id.str();
  return context;
}

void log_failure(const Surface& surface, const Asking& asking, const core::Error& error) {
  drivers::wire::log_failure(surface.process.log, {asking.action, asking.id, asking.trace, asking.own_call}, error);
}

Status refuse(const Surface& surface, ServerCall& call, Asking asking, const core::Error& error) {
  if (!error.id.empty()) asking.id = error.id;
  if (asking.id.empty()) {
    auto claims = claims_of(call);
    claims.door = Door::services;
    asking.id = id_of_refused(claims, surface.house);
  }
  log_failure(surface, asking, error);
  auto& trailers = call.trailing_metadata();
  trailers.add(keys::kId, asking.id);
  if (!error.way.empty()) trailers.add(keys::kWay, error.way);
  return status_with_details(error);
}

}  // namespace flexi::transports::grpc
