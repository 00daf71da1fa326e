// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes changes of many collections and kinds in few round trips, where bulk_write() cannot. Their commands are
// pipelined in their order. A transaction keeps those that were already sent from overtaking one that is refused.
//
// Invariant: the commit is sent only after every command has succeeded. Otherwise the caller writes the same changes
// one command at a time, and handles the refusal there.
// Recovery: a transaction outlives its connection, and locks its documents for a minute. The session's id is therefore
// derived from the writer, whose next connection ends that session.
//
// A standalone server has no transactions.
// Invariant: a command is followed by others only if preflight() has found it safe. If it fails nevertheless, the later
// ones count as not written, and are repeated after it. Each round trip ends with a write to the journal.
// Recovery: the server may run the commands of a lost connection later. The connection's appName is therefore derived
// from the writer, whose next connection waits for them.

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>

#include "connectors/mongodb/write/statement_planner.hpp"

namespace flexi::connectors::mongodb {

/// Lifetime/threads: one thread
class PipelineWriter {
 public:
  /// As for StatementPlanner.
  PipelineWriter(const Address& address, const std::set<std::string>& unvalidated)
      : address_(address), unvalidated_(unvalidated), planner_(address, unvalidated) {}

  /// Before the first write of each connection.
  /// @param writer Delivery::writer
  core::Result<void> attach(Connection& connection, const ServerInfo& server, std::string_view writer);
  /// After any error, until the next attach().
  void detach() { pipeline_.reset(); }
  /// The first operations, if a pipeline would save time; otherwise none.
  std::span<const Operation> select(std::span<const Operation> operations) const;
  /// @param operations from select()
  /// @return how many the majority has; 0: write them without a pipeline
  core::Result<std::size_t> write(std::span<const Operation> operations);
  /// Counts operations that were written without a pipeline.
  void note_written(std::size_t count);

 private:
  core::Result<void> end_abandoned(Connection& connection) const;
  core::Result<std::size_t> write_standalone(std::span<const Operation> operations);
  /// One round trip.
  /// @param collection any that accepts deletes
  core::Result<std::vector<Document>> run_durably(std::vector<Document> commands, const std::string& collection);
  core::Result<std::size_t> transact(std::span<const Operation> operations);
  /// @param verb "commitTransaction" or "abortTransaction"
  /// @return whether the server did so
  core::Result<bool> finish(std::string_view verb);
  void join(Document& command) const;

  const Address& address_;
  const std::set<std::string>& unvalidated_;
  StatementPlanner planner_;
  ServerInfo server_;
  bool takes_pipelines_ = false;
  std::string uri_;
  std::unique_ptr<CommandPipeline> pipeline_;
  Document session_, read_concern_;
  std::int64_t number_ = 0;
  std::size_t declined_ = 0;  ///< the next operations, which have failed in a pipeline
  /// After a new pipeline has failed, as it may at a limit of connections or behind a proxy.
  std::chrono::steady_clock::time_point paused_until_{};
};

}  // namespace flexi::connectors::mongodb
