// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <string>

#include "runtime/async/task_scope.hpp"
#include "runtime/net/stream.hpp"
#include "transports/rpc/incoming.hpp"

namespace flexi::transports::rpc::go {

/// A socket whose owner reads when it likes, and whose output is collected and written at once, without waiting where
/// the peer takes it.
/// Lifetime/threads: the shard's thread; `scope` runs the writer; ends after finish() has returned
class Stream {
 public:
  using Clock = std::chrono::steady_clock;

  Stream(runtime::TaskScope& scope, runtime::net::Stream stream);

  /// Returns when more has come.
  /// @return false: the connection has ended, by one side or the other
  boost::asio::awaitable<bool> read(Incoming& incoming);
  /// What flush() writes.
  std::string& output() { return output_; }
  void flush();
  /// Bytes that the peer has not taken.
  std::size_t unsent() const { return closed_ ? 0 : output_.size() + (flying_.size() - written_); }

  /// Ends read(). What has been said is still written by finish().
  void end();
  bool ended() const { return ended_; }
  /// The peer takes nothing any more.
  bool broken() const { return closed_; }
  /// Writes what is left to say, within a second, and closes.
  enum class Linger { no, yes };  ///< yes: until the peer has read it
  boost::asio::awaitable<void> finish(Linger linger);
  /// Enforces the time to write and to finish.
  void tick(Clock::time_point now, std::chrono::milliseconds write_timeout);
  /// Called whenever the peer has taken something, or the connection broke.
  void on_written(std::function<void()> told) { told_ = std::move(told); }
  Clock::time_point last_read() const { return last_read_; }

 private:
  boost::asio::awaitable<void> write_loop();
  void close();

  runtime::TaskScope& scope_;
  runtime::net::Stream stream_;
  boost::asio::cancellation_signal stop_reading_;
  boost::asio::steady_timer idle_;  ///< cancelled when the writer ends
  std::string output_, flying_;
  std::size_t written_ = 0;  ///< of flying_
  std::function<void()> told_;
  Clock::time_point last_read_, written_at_{}, finish_by_ = Clock::time_point::max();
  bool writing_ = false, ended_ = false, closed_ = false, peer_ended_ = false;
};

}  // namespace flexi::transports::rpc::go
