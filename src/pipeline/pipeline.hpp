// SPDX-License-Identifier: Apache-2.0
#pragma once

// Moves records from sources and callers through one journal per action to its destinations. README.md states the
// invariants.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/dead_letters.hpp"
#include "core/journal.hpp"
#include "core/ledger.hpp"
#include "core/receipt.hpp"
#include "pipeline/environment.hpp"
#include "pipeline/messages.hpp"
#include "pipeline/spec.hpp"
#include "pipeline/status.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::pipeline {

/// Lifetime/threads: any thread. Every call may block, except publish(), status() and account(). The environment
/// outlives it
class Pipeline {
 public:
  /// Loads the stored flows. Nothing runs before configure(). A shared journal may be unavailable: the flows then start
  /// once it is back.
  static core::Result<std::unique_ptr<Pipeline>> open(Environment environment);
  ~Pipeline();

  /// Matches the flows with their stored state and runs them. Destinations that are no longer named are parked.
  /// @return notes for the operator on parked backlogs, backlogs that follow a changed address, and waiting sources
  core::Result<std::vector<std::string>> configure(std::vector<FlowSpec> flows);
  /// Sources are not read before this call; from then on, new ones start at once.
  void start_sources();
  /// Sources finish their batch and acknowledge it.
  void stop_sources();
  /// Waits up to `grace` for requests in flight, and saves all progress.
  void stop(std::chrono::milliseconds grace);

  /// Accepts a caller's message. `done` is called once, on any thread: after the commit, or for Ack::stored after the
  /// first attempt.
  void publish(core::Request request, const core::CallContext& context, RequestTarget::Done done);

  bool is_shared() const;
  /// In a cluster, reads what other processes have committed, which otherwise shows within a fraction of a second.
  core::Result<void> refresh();
  Status status() const;
  const runtime::DiagnosticLog& diagnostics() const;
  core::Account account() const;
  /// One for each destination of each message with this id.
  core::Result<std::vector<core::Receipt>> find_receipts(const core::MessageId& id);
  /// One for each action that has a message with this id.
  core::Result<std::vector<MessageDetails>> find_messages(const core::MessageId& id);

  /// Reads for at most a second, so a page may be short or empty although it has a `next`. Does not delay deliveries.
  core::Result<SearchPage> search(const MessageQuery& query, const SearchRange& range);
  /// Counts, or appends again for one destination, the retained messages of its action that match. Works for at most a
  /// few seconds.
  core::Result<ReplayProgress> replay_messages(MessageQuery query, const ReplayOrder& order);

  // `name` is a label, or an action for all of its destinations. These return the labels that they concern, or
  // not_found.
  /// A pause survives restarts. Resuming an action also resumes its sources.
  core::Result<std::vector<std::string>> set_paused(const std::string& name, bool paused);
  /// Ends the back-off and any Retry-After.
  core::Result<std::vector<std::string>> retry_now(const std::string& name);
  /// Makes a source read from its beginning.
  /// @return whether it is a change source
  core::Result<bool> reset_source(const std::string& label, bool new_ids);
  /// Makes a change source take a new snapshot of these tables.
  core::Result<void> reset_tables(const std::string& label, const std::vector<std::string>& tables);

  // As in core::DeadLetters. An action is a destination's label, or a plain name for all of that action's destinations.
  core::Result<core::DeadLetterPage> list_dead_letters(unsigned limit, const std::string& cursor);
  core::Result<core::DeadLetter> get_dead_letter(const core::DeadLetterKey& key);
  core::Result<void> replay(const core::DeadLetterKey& key, const std::optional<std::string>& payload);
  core::Result<void> discard(const core::DeadLetterKey& key);
  core::Result<core::DeadLettersSwept> sweep(const core::DeadLetterSweep& what, const core::CallContext& context);

  struct Moved {
    std::uint64_t messages = 0;
    bool more = false;  ///< the deadline came first: call again
  };
  /// Appends a parked backlog to a configured destination of any action. Its delayed messages and dead letters move
  /// too.
  /// @return not_found, listing the valid labels
  core::Result<Moved> reassign_backlog(const std::string& label, const std::string& to_label,
                                       const core::CallContext& context);
  /// Discards the pending and delayed messages of a parked backlog.
  core::Result<Moved> discard_backlog(const std::string& label, const core::CallContext& context);
  /// Turns all pending and delayed messages into dead letters, for a restored backup. Only before configure().
  core::Result<void> dead_letter_backlogs(const std::string& reason);

  /// Starts a waiting source.
  /// @param from_label the former source whose state it takes over; empty: it starts afresh
  core::Result<void> resume_source(const std::string& label, const std::string& from_label);

 private:
  struct Impl;
  friend class Supervisor;
  explicit Pipeline(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::pipeline
