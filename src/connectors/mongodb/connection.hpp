// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/document.hpp"

namespace flexi::connectors::mongodb {

/// Source: MongoDB manual, "Error Codes"
namespace codes {
inline constexpr int kUnauthorized = 13, kDuplicateKey = 11000, kHistoryLost = 286, kStreamFatal = 280,
                     kUnknownStage = 40324;
inline constexpr int kNoCollection = 26, kNoIndex = 27, kValidationFailed = 121, kAtlasError = 8000;
}  // namespace codes

/// One session with one server, the primary or a router. After an error that is not the server's answer, it must be
/// opened again. A command that times out or is stopped is killed, except for an index build. If it was waiting for a
/// lock, the Error names that lock, as does the thread's runtime::WaitObserver meanwhile.
/// Lifetime/threads: one thread, which it blocks
class Connection {
 public:
  /// @param timeout of each command, unless the address has socketTimeoutMS
  static core::Result<std::unique_ptr<Connection>> open(const Address& address, std::chrono::milliseconds timeout);
  ~Connection();

  /// @return the reply; permission_denied or unavailable, beginning with the address
  core::Result<Document> run(const Document& command);
  core::Result<Document> run_on(const char* database, const Document& command);
  /// For a connection that kills or inspects another: nothing is done about its own waits.
  void stop_watching();
  /// The appName under which the server knows it.
  std::string application() const;
  /// For another connection to the same server and no other, with the same login and options.
  std::string direct_uri() const;
  /// The server's code of the last error. 0: it gave none.
  int code() const { return code_; }
  /// Whether the last error was a missing privilege.
  bool is_denied() const { return code_ == codes::kUnauthorized || code_ == codes::kAtlasError; }

  /// Runs a write command.
  /// @param durable waits until the majority has it, and all earlier writes of this connection
  /// @return the reply, which may have writeErrors
  core::Result<Document> write(Document command, bool durable);
  core::Result<Document> write_on(const char* database, Document command, bool durable);
  /// Runs write commands in one transaction, and waits for the majority.
  /// @return the reply that has writeErrors, or else the last
  core::Result<Document> write_atomically(std::span<Document> commands);
  /// As a durable write(), but writeErrors are failures too.
  core::Result<Document> write_all(Document command);
  /// Whether the last write did not wait for the majority.
  bool has_unconfirmed_writes() const;
  /// A router may confirm a commit before every shard has applied it, as it does by default before MongoDB 6.0.
  void await_commits_in_reads() { awaits_commits_ = true; }
  /// The readConcern with which a read sees our own writes. A server's default may be `majority`, which would not.
  Document own_writes_concern() const;

 private:
  struct Impl;
  explicit Connection(std::unique_ptr<Impl> impl);
  void start_watching(const Address& address);

  const std::unique_ptr<Impl> impl_;
  int code_ = 0;
  bool awaits_commits_ = false;
};

/// Reads the batches of a find or an aggregate.
/// Lifetime/threads: of its connection
class Cursor {
 public:
  explicit Cursor(Connection& connection) : connection_(connection) {}
  ~Cursor();

  core::Result<void> open(const Document& command);
  /// @param wait how long a change stream waits for an event
  core::Result<void> fetch(std::chrono::milliseconds wait = {});
  /// These are valid until the next fetch().
  std::vector<View> batch() const;
  View state() const { return reply_.view()["cursor"].view(); }
  bool has_more() const { return id_ != 0; }

 private:
  core::Result<void> take(const Document& command);

  Connection& connection_;
  std::string collection_;
  Document reply_;
  std::int64_t id_ = 0;
};

struct ServerInfo {
  std::int64_t wire_version = 0;
  bool is_replica = false, is_router = false, has_cluster_time = false;
  std::uint64_t majority_time = 0;  ///< of a replica set's last oplog entry that cannot be rolled back
  std::string process{};            ///< differs for each start of any server; empty before MongoDB 4.4
};
core::Result<ServerInfo> describe_server(Connection& connection);
/// The time of the last write that the server knows of. 0: it is a standalone server.
core::Result<std::uint64_t> cluster_time(Connection& connection);

/// Runs a command that returns a cursor.
core::Result<void> read_all(Connection& connection, const Document& command,
                            const std::function<void(View document)>& on_document);
/// @return without elements if nothing matches
core::Result<Document> find_one(Connection& connection, const std::string& collection, const Document& filter,
                                const Document& projection = {});
/// {"_id": …} of a document that matches.
core::Result<std::optional<Document>> find_id(Connection& connection, const std::string& collection,
                                              const Document& filter);

/// The writeConcern of a durable write.
/// @param timeout of the command
Document majority_concern(std::chrono::milliseconds timeout);
/// Each has one entry.
Document update_command(const std::string& collection, const Document& entry);
Document delete_command(const std::string& collection, const Document& filter);

/// Reads the documents that have these ids, each with its id_bytes().
/// @param after_time the read sees all that is committed up to this cluster time; 0: it sees our own writes
core::Result<void> find_by_ids(Connection& connection, const std::string& collection, const Document& ids,
                               std::uint64_t after_time,
                               const std::function<void(std::string id, View document)>& on_document);

/// The error of one entry of writeErrors: invalid_argument if it concerns the document, otherwise unavailable.
core::Error write_error(const Address& address, View entry);

}  // namespace flexi::connectors::mongodb
