// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/migrations/long_commands.hpp"

#include <thread>

namespace flexi::connectors::mongodb {

LongCommands::Outcome LongCommands::execute(const Address& address, std::unique_ptr<Connection> connection,
                                            Document command) {
  if (!connection) {
    auto opened = Connection::open(address, std::chrono::hours(24));
    if (!opened) return {.error = opened.error()};
    connection = std::move(opened).value();
  }
  if (const auto reply = connection->write_all(std::move(command)); !reply)
    return {.error = reply.error(), .code = connection->code()};
  return {.connection = std::move(connection)};
}

bool LongCommands::wait() {
  if (!is_running()) return true;
  if (running_.wait_for(std::chrono::seconds(1)) != std::future_status::ready) return false;
  auto& outcome = ended_[running_command_] = running_.get();
  connection_ = std::move(outcome.connection);
  return true;
}

core::Result<void> LongCommands::run(Document command) {
  const std::string bytes(command.view().bytes);
  code_ = 0;
  if (wait() && !ended_.contains(bytes)) {
    std::packaged_task task(&execute);
    running_ = task.get_future();
    running_command_ = bytes;
    std::thread(std::move(task), address_, std::move(connection_), std::move(command)).detach();
  }
  if (!wait()) return core::unavailable(address_.name + ": a command is still running");
  const auto& outcome = ended_[bytes];
  code_ = outcome.code;
  if (outcome.error) return *outcome.error;
  return core::ok();
}

}  // namespace flexi::connectors::mongodb
