// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "runtime/net/tls.hpp"

namespace flexi::drivers::tcp {

using Clock = std::chrono::steady_clock;

/// A blocking client connection for pipelined protocols. It reads while it writes, so a large request cannot deadlock
/// against its replies. Every error is `unavailable`, states only the cause, and leaves the socket unusable.
/// Lifetime/threads: one thread, which it blocks
class BufferedSocket {
 public:
  /// @param interrupted asked after every half second of silence; true fails the operation that is waiting
  explicit BufferedSocket(std::function<bool()> interrupted = {});
  ~BufferedSocket();

  /// @param address "host:port"
  core::Result<void> connect(std::string_view address, Clock::time_point deadline);
  /// Verifies the certificate against the host given to connect(). All input must have been consumed.
  core::Result<void> start_tls(std::shared_ptr<const runtime::net::Tls> tls, Clock::time_point deadline);

  /// Bytes appended here are written by send() and receive().
  std::string& output() { return output_; }
  /// Writes what the kernel accepts without waiting.
  void send();
  /// Writes the output and waits for more input. Invalidates views of input(). A past deadline polls.
  /// @return whether input() has grown
  core::Result<bool> receive(Clock::time_point deadline);
  std::string_view input() const { return input_; }
  void consume(std::size_t bytes) { input_.remove_prefix(bytes); }

 private:
  struct Impl;

  void start_read();
  void start_write();
  core::Result<bool> wait_for(const bool& done, Clock::time_point deadline);

  std::string output_;
  std::string_view input_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::drivers::tcp
