// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"
#include "core/destination.hpp"
#include "core/input_observer.hpp"
#include "core/source.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::apps {

struct CopyRequest {
  std::string from{};  ///< an address or a plain path
  std::vector<std::string> to{};
  std::string when{}, shape{}, rejects{};
  std::uint64_t limit = 0;  ///< 0: none
  bool drain = false, peek = false, restart = false, retry_failed = false, discard_failed = false;
  std::vector<std::string> steps{};
  services::broker::JobOptions job{};
  std::string schema{};
  std::vector<std::string> casts{};
  /// In a server: the settings of its addresses, in the same order.
  services::broker::CustomActionOptions configured{};
  /// For each of `to`, what gets its records instead, or null. May be empty.
  std::vector<std::shared_ptr<core::Destination>> collectors{};
  bool appends_rejects = false;
  bool is_mirror = false;               ///< `flexiconnect mirror`
  bool once = false;                    ///< `mirror --once`, which implies `restart`
  std::vector<std::string> snapshot{};  ///< tables to read again
  std::vector<std::string> subset{};    ///< the conditions of `mirror --subset`
  bool no_wait = false, on_terminal = false;
  std::string take_over{};   ///< the id of another copy
  bool strict = false;       ///< a warning ends it
  bool store_input = false;  ///< even if it could be read again after a crash
  std::shared_ptr<core::InputObserver> input_observer{};
};

/// The progress of a copy. Except for `read` and `duplicates`, counts are summed over the destinations.
struct Copied {
  enum class End { running, complete, interrupted, source_failed, broken_pipe, warned };
  std::uint64_t read = 0, duplicates = 0;  ///< in this run; `read` includes the duplicates
  std::int64_t written = 0, filtered = 0;  ///< in this run
  std::uint64_t skipped = 0;               ///< of `written`: Destination::skipped_records()
  std::uint64_t escaped_cells = 0;
  std::int64_t waiting = 0, failed = 0;  ///< including earlier runs
  std::int64_t failed_earlier = 0;       ///< of `failed`, and not retried in this run
  double fraction_read = -1;             ///< of this run's input; negative: unknown
  End end = End::running;
  bool has_unread = false;             ///< it was interrupted before the end of a finite source
  bool may_be_behind = false;          ///< it follows its source, and a signal has ended it before it had caught up
  bool can_reread = false;             ///< the source is a file, which --restart parses again
  std::string failure{};               ///< of the source, or else of a destination
  std::vector<std::string> reasons{};  ///< of some failed messages that were not reported as they failed
  std::string folder{};                ///< of its state; empty: none is kept
  std::vector<core::TableProgress> tables{};
  std::int64_t waiting_elsewhere = 0;  ///< messages of this source in other copies
  std::string checkpoint{};            ///< of the source, at the end

  /// Adds the next part of a copy, which decides how it ends.
  void add(const Copied& part);
  bool is_whole() const { return end == End::complete && waiting == 0 && failed == 0; }
};

struct CopyObserver {
  std::function<void(const Copied&)> progress;   ///< several times a second
  std::function<void(std::string_view)> notice;  ///< on any thread
  /// Of the source or a destination, on any thread; null: the log receives them.
  std::function<void(const core::Error&)> failure{};
  std::shared_ptr<runtime::DiagnosticLog> diagnostics = std::make_shared<runtime::DiagnosticLog>();
  std::function<bool()> is_cancelled = [] { return false; };  ///< true acts like Ctrl-C
  bool notices_failed_messages = false;                       ///< false: the log receives them
  /// These let the caller work while the journal is opened and closed.
  std::function<void()> before_start{};
  std::function<void(const Copied&)> after_stop{};
  std::function<void()> after_input{};  ///< the source has been read to its end, and a backlog may remain
};

/// Moves messages from a source to destinations until the source ends or a signal arrives. The same copy resumes where
/// it stopped.
core::Result<Copied> copy(Settings settings, const CopyRequest& request, const CopyObserver& observer);

/// One flow of such a copy, whose addresses are complete.
core::Result<Copied> copy_part(Settings settings, const CopyRequest& request, const CopyObserver& observer);

}  // namespace flexi::apps
