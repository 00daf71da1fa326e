// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <future>
#include <map>
#include <memory>

#include "connectors/mongodb/connection.hpp"

namespace flexi::connectors::mongodb {

/// Runs commands that may take longer than a delivery, such as index builds, on a thread and a connection of their own.
/// The caller repeats its steps in the next delivery, and gets the results of the commands that have ended.
/// Lifetime/threads: one thread. The server finishes these commands even without their client, so destruction does not
/// wait for one
class LongCommands {
 public:
  explicit LongCommands(const Address& address) : address_(address) {}

  /// As Connection::write_all(). It also fails if it is still running after a second.
  core::Result<void> run(Document command);
  /// As Connection::code().
  int code() const { return code_; }
  bool is_running() const { return running_.valid(); }
  /// Waits for up to a second.
  /// @return whether no command is running
  bool wait();
  /// Lets equal commands run again.
  void forget() { ended_.clear(); }

 private:
  struct Outcome {
    std::optional<core::Error> error{};
    int code = 0;
    std::unique_ptr<Connection> connection{};
  };
  static Outcome execute(const Address& address, std::unique_ptr<Connection> connection, Document command);

  const Address& address_;
  std::unique_ptr<Connection> connection_;  ///< a running command owns it
  std::future<Outcome> running_;
  std::string running_command_;
  std::map<std::string, Outcome> ended_;
  int code_ = 0;
};

}  // namespace flexi::connectors::mongodb
