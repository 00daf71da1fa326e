// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <string>

#include "runtime/async/task_scope.hpp"
#include "runtime/net/stream.hpp"
#include "transports/rpc/two_party_network.hpp"

namespace flexi::transports::rpc {

/// A TwoPartyNetwork on a TCP socket: reads while the RPC system keeps up and the peer takes its answers, writes at once what one
/// turn of the loop has to say.
/// Lifetime/threads: the shard's thread; `scope` runs the writer; ends after run() and finish() have
class RpcConnection final : private TwoPartyNetwork::Owner {
 public:
  using Clock = std::chrono::steady_clock;

  RpcConnection(std::shared_ptr<KjLoop> loop, runtime::TaskScope& scope, runtime::net::Stream stream, two::Side side, NetworkLimits limits);

  TwoPartyNetwork& network() { return network_; }
  const TwoPartyNetwork& network() const { return network_; }

  /// Bytes that somebody else has read already; before run().
  void take(std::string_view bytes);
  /// Returns when one side has ended the connection. The RPC system has then been told.
  boost::asio::awaitable<void> run();
  /// After run(), when the RpcSystem is gone: sends what is left to say, within a second, and closes.
  enum class Linger { no, yes };  ///< yes: until the peer has read it
  boost::asio::awaitable<void> finish(Linger linger);
  /// Ends run(), without a word to the peer but for what has been said already.
  void end();
  /// Returns when the peer has taken enough of its answers, or the connection has ended, or the waiter is cancelled.
  boost::asio::awaitable<void> wait_writable();
  /// Enforces the time to write and to finish.
  void tick(Clock::time_point now, std::chrono::milliseconds write_timeout);

  Clock::time_point last_read() const { return last_read_; }
  bool ended() const { return ending_; }
  const std::string& lost() const { return lost_; }  ///< why the connection broke, where that is known

 private:
  void output_ready() override;
  void hungry_again() override;
  void finished() override;
  boost::asio::awaitable<void> write_loop();
  void close();

  const std::shared_ptr<KjLoop> loop_;
  runtime::TaskScope& scope_;
  runtime::net::Stream stream_;
  TwoPartyNetwork network_;
  std::string flying_;  ///< what the writer is at
  std::string lost_;
  boost::asio::cancellation_signal stop_reading_;
  boost::asio::steady_timer read_again_, written_;
  Clock::time_point last_read_, written_at_{}, finish_by_ = Clock::time_point::max();
  bool parked_ = false, writing_ = false, ending_ = false, peer_ended_ = false, closed_ = false;
};

}  // namespace flexi::transports::rpc
