// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns changes into commands that can be sent without waiting for each other's replies.
//
// A sharded collection takes no upsert by _id (upserter.hpp), so its documents are looked up first. That is only a
// prediction: a replacement must report a match, and a delete precedes each insert.

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "connectors/mongodb/write/command_pipeline.hpp"
#include "connectors/mongodb/write/operations.hpp"

namespace flexi::connectors::mongodb {

/// The commands of one round trip.
struct Statements {
  std::vector<Document> commands;
  std::vector<std::size_t> must_match;  ///< the indexes of those that fail silently without a document
  std::size_t operations = 0;

  bool have_succeeded(std::span<const Document> replies) const;
};

/// Lifetime/threads: one thread
class StatementPlanner {
 public:
  /// @param unvalidated the collections whose validators are bypassed. Both arguments outlive it
  StatementPlanner(const Address& address, const std::set<std::string>& unvalidated)
      : address_(address), unvalidated_(unvalidated) {}

  /// Through a router, before each transaction.
  core::Result<void> look_up(CommandPipeline& pipeline, std::span<const Operation> operations,
                             const Document& read_concern);
  /// For the first operations.
  Statements plan(std::span<const Operation> operations);
  /// Because they may have been sharded since.
  void forget_unsharded_collections();

 private:
  using Documents = std::map<std::string, Document>;  ///< by collection

  core::Result<Documents> ask(CommandPipeline& pipeline, Documents queries) const;
  core::Result<void> find_sharded(CommandPipeline& pipeline, std::span<const Operation> operations);
  void add_run(std::span<const Operation> run, Statements& to) const;
  void add_sharded(const Operation& operation, Statements& to);
  Document command(std::string_view verb, const std::string& collection, std::span<const View> entries) const;

  const Address& address_;
  const std::set<std::string>& unvalidated_;
  std::map<std::string, bool> sharded_;
  std::set<std::pair<std::string, std::string>> existing_;  ///< collections and id_bytes(), after the planned commands
};

}  // namespace flexi::connectors::mongodb
