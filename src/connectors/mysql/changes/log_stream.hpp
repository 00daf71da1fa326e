// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "connectors/mysql/changes/position.hpp"
#include "connectors/mysql/changes/server.hpp"

namespace flexi::connectors::mysql::changes {

/// A connection on which the server sends its binary log, as to a replica.
class LogStream {
 public:
  enum class AtEnd { wait, stop };
  /// The server searches a whole file for a position.
  static constexpr std::chrono::minutes kMaxSilence{2};

  static core::Result<LogStream> open(const Server& server, const binlog::GtidSet& after, AtEnd at_end);
  /// An event, valid until the next call; an idle server sends four heartbeats a second.
  /// @return empty at the end; invalid_argument if the log lacks the position
  core::Result<std::string_view> next();
  bool has_input() const { return connection_->has_input(); }

 private:
  std::unique_ptr<Connection> connection_;
};

/// What the log has in the place of an executed transaction. It has no time if it was purged.
core::Result<Landmark> read_landmark(Server& server, const binlog::Gtid& gtid);

}  // namespace flexi::connectors::mysql::changes
