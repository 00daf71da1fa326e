// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <unordered_map>

#include "transports/rpc/client_connection.hpp"
#include "transports/rpc/go/gob_reader.hpp"
#include "transports/rpc/go/gob_writer.hpp"
#include "transports/rpc/go/stream.hpp"

namespace flexi::transports::rpc::go {

/// The kept connection to a server that speaks Go's net/rpc. Many calls run on it at once; answers find theirs by its
/// number. First it asks whether the peer has an object Actions. One of ours does, which takes any action with its id.
/// Another is called by RPCServer.LogInfo: that takes log entries alone, and no id, so what may have arrived is not to
/// be repeated.
class GoConnection final : public PeerConnection {
 public:
  GoConnection(ClientShared& shared, Endpoint endpoint);
  ~GoConnection() override;

  core::awaitable<core::Result<core::Reply>> call(const core::Request& request, const core::CallContext& context,
                                                  bool& going_away) override;
  void tick(Clock::time_point now) override;

 private:
  struct Pending;
  enum class Peer { unknown, has_actions, has_log_alone };

  boost::asio::awaitable<void> serve(runtime::net::Stream stream) override;
  void close() override;
  bool work();
  GobReader::Step read_answer();
  void met(std::string_view answer);
  core::Error failure_of(std::string_view message, const FailureBody& failure) const;
  core::Error in_doubt(core::Error error) const;
  void write(std::uint64_t seq, const core::Request& request, const core::CallContext& context);
  void flush_soon();

  ClientShared& shared_;
  std::optional<Stream> stream_;
  GobReader reader_;
  GobWriter writer_;
  struct Head {
    std::uint64_t seq = 0;
    std::string error;
  };
  std::optional<Head> head_;  ///< of an answer whose body has not come yet
  std::unordered_map<std::uint64_t, Pending*> calls_;
  std::uint64_t last_seq_ = 0;  ///< 0 is the question that comes first
  Peer peer_ = Peer::unknown;
  Clock::time_point asked_at_{};
  bool flushing_ = false;
};

}  // namespace flexi::transports::rpc::go
