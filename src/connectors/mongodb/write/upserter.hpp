// SPDX-License-Identifier: Apache-2.0
#pragma once

// Replaces documents by their _id, also in a collection with another shard key. There the server refuses an upsert by
// _id before version 7.1, and a new shard key in all versions. So new documents are inserted, others are replaced, and
// one whose shard key changes is moved in a transaction.

#include <map>

#include "connectors/mongodb/connection.hpp"

namespace flexi::connectors::mongodb {

/// The outcome of a command whose entries are ordered.
struct WriteResult {
  std::size_t count = 0;              ///< the entries that have taken effect
  std::optional<Document> failure{};  ///< the next one's entry of writeErrors; without one, the others were not tried

  static WriteResult of(const Document& reply, std::size_t entries);
};

/// @param verb "insert", "update" or "delete"
Document write_command(std::string_view verb, const std::string& collection, std::span<const View> entries);

/// Lifetime/threads: of its connection
class Upserter {
 public:
  explicit Upserter(Connection& connection) : connection_(connection) {}

  struct Options {
    bool durable = false;  ///< as in Connection::write()
    bool bypasses_validation = false;
  };
  /// How many entries a command can have, to end in time.
  core::Result<std::size_t> max_entries(const std::string& collection);
  /// @param entries of an update command, each with an id_filter()
  core::Result<WriteResult> write(const std::string& collection, std::span<const View> entries, Options options);

 private:
  core::Result<bool> may_have_shard_key(const std::string& collection);
  Document command(std::string_view verb, std::span<const View> entries) const;
  core::Result<WriteResult> write_sharded(std::span<const View> entries);
  core::Result<WriteResult> insert(std::span<const View> entries);
  core::Result<WriteResult> replace(std::span<const View> entries);
  core::Result<WriteResult> move(View entry);

  Connection& connection_;
  std::optional<ServerInfo> server_;
  std::map<std::string, bool> sharded_;
  std::string collection_;  ///< of the running write(), like the options
  Options options_;
};

}  // namespace flexi::connectors::mongodb
