// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "engine/shared_sink.hpp"
#include "engine/table_read.hpp"

namespace flexi::engine {

/// Error::code of a repeated write whose tables have changed since their source was read.
inline constexpr std::string_view kRowsOutdated = "rows-outdated";

/// The tables that are read in full despite their cursor, each with the reason.
using LostPositions = std::map<std::size_t, std::string>;

/// What all attempts of a run share.
struct RunParts {
  const SyncJob& job;
  const SyncObserver& observer;
  SharedSink& sink;
  ApiTables& api_tables;
};

/// One reading of the tables that are written together, and the attempts to write those rows.
/// Lifetime/threads: one thread reads while another writes; the parts outlive it
class GroupAttempt {
 public:
  /// @param on_read is called once all rows are read
  GroupAttempt(const RunParts& parts, tables::TableSink::Group group, LostPositions lost_positions,
               std::function<void()> on_read);

  /// Surveys both ends. If it has failed, read() does nothing.
  void prepare();
  void read();
  /// Ends read() early.
  void cancel() { stop_.request_stop(); }
  void await_read() const { read_.wait(); }
  /// Waits for the rows as far as it must. It may be repeated while can_write_again().
  core::Result<std::vector<SyncedTable>> write();

  // Any thread.
  bool has_failed_read() const;
  std::size_t spooled_bytes() const;

  // After write().
  bool can_write_again() const { return !has_failed_read() && !is_outdated_ && full_read_reason_.empty(); }
  /// Those of the constructor, and any that a read has added.
  LostPositions lost_positions() const;

 private:
  core::Result<void> plan();
  bool precedes_write() const;
  void read_tables();
  std::optional<core::Error> read_failure() const;
  /// @return whether an earlier attempt has published the rows, and only its answer was lost
  core::Result<bool> survey_again();
  core::Result<std::vector<tables::SyncChanges>> merge();
  core::Result<void> may_write() const;

  const RunParts parts_;
  const tables::TableSink::Group group_;
  const LostPositions lost_positions_;
  const std::function<void()> on_read_;
  const SyncObserver observer_;  ///< with a log of its own, so that a warning concerns only these tables
  rows::SpoolFile file_;
  std::deque<TableRead> reads_;
  std::vector<TableRun> runs_;
  std::stop_source stop_;
  core::Result<void> prepared_ = core::ok();
  std::promise<void> set_ready_, set_read_;
  const std::shared_future<void> ready_ = set_ready_.get_future(), read_ = set_read_.get_future();
  bool has_written_ = false, is_outdated_ = false;
  std::string full_read_reason_;  ///< that the last write has found
};

}  // namespace flexi::engine
