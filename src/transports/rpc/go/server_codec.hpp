// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "transports/rpc/go/messages.hpp"
#include "transports/rpc/incoming.hpp"

namespace flexi::transports::rpc::go {

/// What a method takes.
enum class Takes { nothing, log, action };  ///< nothing: there is no such method
using MethodLookup = std::function<Takes(std::string_view method)>;

/// What an answer says again, so that it finds its call.
struct CallHead {
  std::string method;
  std::uint64_t seq = 0;
  std::string id;  ///< JSON-RPC's, as it was written
};

/// One call as it came. The texts of an action are views that end with the next step of the codec.
struct ClientCall {
  CallHead head;
  Takes takes = Takes::nothing;
  core::LogEntry log;
  ActionCall action;
  std::string problem;  ///< the arguments are not what the method takes

  /// Keeps the room that its texts have.
  void clear() {
    head.method.clear();
    head.id.clear();
    head.seq = 0;
    takes = Takes::nothing;
    log = {};
    action = {};
    problem.clear();
  }
};

/// The calls of one connection in the format that its client speaks. It knows no socket.
class ServerCodec {
 public:
  enum class Step {
    call,
    need_more,
    malformed,  ///< the connection is beyond use: `call.problem` says why, to be told where `call.head.method` is known
  };
  virtual ~ServerCodec() = default;
  virtual Incoming& incoming() = 0;
  /// A call has begun to come, and not ended yet.
  virtual bool in_call() = 0;
  virtual Step next(ClientCall& call) = 0;
  virtual void answer(std::string& out, const CallHead& head, std::string_view text) = 0;
  virtual void answer(std::string& out, const CallHead& head, const ActionReply& reply) = 0;
  virtual void refuse(std::string& out, const CallHead& head, std::string_view message, const FailureBody& failure) = 0;
};

/// rpc.ServeConn's.
/// @param max_bytes of one call's arguments
std::unique_ptr<ServerCodec> make_gob_codec(std::size_t max_bytes, MethodLookup lookup);
/// jsonrpc.ServeConn's: one JSON object after the other.
std::unique_ptr<ServerCodec> make_json_codec(std::size_t max_bytes, MethodLookup lookup);

}  // namespace flexi::transports::rpc::go
