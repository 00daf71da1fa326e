// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/transport.hpp"
#include "drivers/wire/admission.hpp"
#include "transports/driver_names.hpp"

// Calls as JSON-RPC 2.0, one message each; docs/reference/websocket.md says what stands where. Any thread.
// Source: https://www.jsonrpc.org/specification

namespace flexi::transports::json_rpc {

/// What a server knows of who connects.
/// Lifetime: the house outlives it
struct Caller {
  const House& house;
  std::size_t max_payload_bytes = 0;
  Handlers handlers{};
  From from = From::elsewhere;
  std::string address{};
  std::string authorization{};  ///< of the handshake: holds for every call without a token of its own
};

/// A client's message that has been understood.
struct Call {
  /// The id of the call that the client does not want any more, as JSON; empty: this is a request.
  std::string cancelled{};
  std::string ignored{};  ///< fields that nobody reads
  core::Handler* handler = nullptr;
  core::Request request{};
  core::CallContext context{};
  bool own_call = false;  ///< as Admitted::own_call
};

/// @param id gets what the answer repeats, as JSON, of a call that is refused, too; empty: nobody waits for one
core::Result<Call> read_call(std::string_view json, const Caller& caller, std::string& id);

/// @param id      of the call, as JSON
/// @param message the id of its message; empty: it was not understood
std::string answer_text(std::string_view id, std::string_view message, std::string_view ignored,
                        const core::Result<core::Reply>& result);
/// To a call that comes while the server stops: nothing was done, and another server may do it.
std::string farewell_text(std::string_view id);
std::string event_text(std::string_view id, std::string_view event);
/// The events of a call have ended; with why, where that is a fault.
std::string end_text(std::string_view id, const core::Error* error);

/// What a client shows its server. Views into the client.
struct Shown {
  std::string_view token{};        ///< sent with what an administrator asks
  std::string_view process_key{};  ///< of a client of its own process; empty: of another
};
std::string call_text(std::uint64_t id, const core::Request& request, const core::CallContext& context,
                      const Shown& shown);
std::string cancel_text(std::uint64_t id);

/// A server's message.
struct Answer {
  std::uint64_t id = 0;
  enum class Kind { reply, event, end } kind = Kind::reply;
  core::Result<core::Reply> reply = core::Reply{};  ///< … or why the events have ended
  bool going_away = false;                          ///< the server stops, and did nothing
  std::string event{};                              ///< as JSON
};
core::Result<Answer> read_answer(std::string_view json);

}  // namespace flexi::transports::json_rpc
