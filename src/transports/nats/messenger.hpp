// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "drivers/nats/connection.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "transports/driver_names.hpp"

namespace flexi::transports::nats {

/// A message of core NATS.
struct Telegram {
  std::string subject{}, reply{}, text{};
  bool to_services = false;  ///< not to a broker that is there, too
  bool unheard = false;      ///< no message but the server's word: nobody hears the subject that this was the reply of
};

/// A subject that is heard.
struct Hearing {
  std::string subject;
  bool shared = false;  ///< each message goes to one of those who share it
};

/// A connection that is made again whenever it breaks. Who says something never waits for a socket. No stream keeps
/// what it says.
/// Lifetime/threads: any thread; `hear` and `changed` run on the library's thread and on its own, and not after end()
class Messenger {
 public:
  using Hear = std::function<void(Telegram)>;
  /// Told of each attempt: it is connected, or why it is not.
  using Changed = std::function<void(const core::Result<void>&)>;

  Messenger(Server server, std::vector<Hearing> hearings, Hear hear, Changed changed, runtime::LogSink& log);
  ~Messenger() { end(); }

  void say(Telegram telegram);
  /// Bytes that wait for the server.
  std::size_t unsent() const;
  /// The longest text that the server takes; 0: not known yet.
  std::size_t most_bytes() const { return most_bytes_; }
  /// What comes to shared subjects is for the others from now on. What is under way still comes.
  void leave_shared();
  /// Says what waits, where somebody hears it. Blocks for as long as an attempt to connect takes.
  void end();

 private:
  struct Ear;
  core::Result<std::vector<Subscription>> subscribe(const Connection& connection) const;
  void run();
  void work(const Connection& connection, std::vector<Subscription> subscriptions);
  static bool publish(const Connection& connection, const Telegram& telegram);
  void note(const core::Result<void>& attempt);

  const Server server_;
  const std::vector<Hearing> hearings_;
  const Changed changed_;
  runtime::LogSink& log_;
  const std::shared_ptr<Ear> ear_;
  std::atomic<std::size_t> most_bytes_{0};
  mutable std::mutex mutex_;
  std::condition_variable came_;
  std::vector<Telegram> waiting_;
  std::size_t unsent_ = 0;
  bool shares_ = true, stopping_ = false;
  std::string down_;  ///< why, as the log has it; the thread's own
  std::thread thread_;
};

}  // namespace flexi::transports::nats
