// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends several commands before it reads their replies. The server runs the commands of a connection in order, and
// continues after one that fails.
//
// libmongoc waits for each reply, so it only logs in here, on a stream that we open and then use directly.
// Source: MongoDB manual, "Wire Protocol", OP_MSG

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/mongodb/document.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mongodb {

/// It never reconnects, so after an error it must be opened again.
/// Lifetime/threads: one thread, which it blocks
class CommandPipeline {
 public:
  /// Either the commands or their replies must fit into the sockets' buffers, or both sides would wait to send. That
  /// holds for this many bytes of commands, and for the replies to this many writes.
  static constexpr std::size_t kBufferedBytes = 64 << 10, kBufferedReplies = 128;

  /// @param name begins each error
  /// @param uri Connection::direct_uri()
  static core::Result<std::unique_ptr<CommandPipeline>> open(const std::string& name, const std::string& uri);
  ~CommandPipeline();

  /// Takes one round trip.
  /// @param commands each has `$db`
  /// @return a reply for each, including those that failed
  core::Result<std::vector<Document>> run(std::span<const Document> commands);
  /// As run(), for any number of commands without `$db`, whose replies may be long.
  core::Result<std::vector<Document>> query(const std::string& database, std::vector<Document> commands);
  bool is_closed() const;

 private:
  struct Impl;
  explicit CommandPipeline(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::connectors::mongodb
