// SPDX-License-Identifier: Apache-2.0
#include "services/broker/key_scope.hpp"

#include <boost/asio/error.hpp>

#include "core/caller_name.hpp"
#include "runtime/async/completion.hpp"
#include "runtime/text/hex.hpp"
#include "services/broker/payload_digest.hpp"

namespace flexi::services::broker {

core::MessageId scoped_id(std::string_view key, std::string_view caller) {
  const auto name = core::caller_name(caller);
  if (auto id = core::MessageId::from_key(key, name); id && !name.contains('~')) return std::move(id).value();
  const auto digest = digest_of({.action = std::string(name), .payload = core::Json{std::string(key)}});
  return core::MessageId::from_key(runtime::to_hex(digest.bytes), name.substr(0, name.find(':') + 1)).value();
}

core::awaitable<core::Result<core::Reply>> KeyScope::handle(core::Request request, core::CallContext context) {
  // Only a broker, which has scoped it already, gets an id with '~' past the ingress.
  if (request.id_from_caller && core::is_user_or_key(context.caller) && core::may_wait(request.action) &&
      !request.id.str().starts_with('~'))
    return handle_scoped(std::move(request), std::move(context));
  return inner_.handle(std::move(request), std::move(context));
}

core::awaitable<core::Result<core::Reply>> KeyScope::handle_scoped(core::Request request, core::CallContext context) {
  request.id = scoped_id(request.id.str(), context.caller);
  auto id = request.id.str();
  core::Result<core::Reply> result = core::Reply();
  try {
    result = co_await inner_.handle(std::move(request), std::move(context));
  } catch (const boost::system::system_error& failure) {
    if (failure.code() != boost::asio::error::operation_aborted) throw;
    // After a time-out, the caller needs the id to ask for a receipt.
    result = runtime::cancelled_error(core::Sent::maybe);
  }
  (result ? result.value().id : result.error().id) = std::move(id);
  co_return result;
}

}  // namespace flexi::services::broker
