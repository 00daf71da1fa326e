// SPDX-License-Identifier: Apache-2.0
#pragma once

// Format: the checkpoint is systemd's cursor of the last entry that was read, whether or not it was selected.
// Recovery: reading resumes after that entry. If it was deleted, and the next one does not follow it directly, a loss
// is reported.

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "connectors/journald/libsystemd.hpp"
#include "core/result.hpp"
#include "core/timestamp.hpp"

namespace flexi::connectors::journald {

/// "s=SERIES;i=NUMBER;b=BOOT;m=MONOTONIC;t=TIME;x=HASH". Before version 254, libsystemd has no other way to get an
/// entry's number.
struct Cursor {
  std::string text{};

  std::string_view series() const { return std::string_view(text).substr(0, text.find(';')); }
  std::uint64_t number() const;
  core::Timestamp time() const;
  /// Also after journald has moved it from /run to /var, which may renumber it.
  bool is_same_entry(const Cursor& other) const;
};

/// Lifetime/threads: one thread
class Reader {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;
  /// @param count 0: unknown
  using OnLoss = std::function<void(std::uint64_t count)>;

  /// @param directory empty: the system's journal
  /// @param after empty: it starts at the oldest entry
  Reader(std::string directory, Cursor after, OnLoss on_loss)
      : directory_(std::move(directory)), cursor_(std::move(after)), on_loss_(std::move(on_loss)) {}

  core::Result<void> open();
  core::Result<void> skip_to_end();
  /// @return false: there is no further entry yet
  core::Result<bool> next();
  core::Result<void> wait(std::chrono::microseconds timeout);

  // Of the current entry.
  const Cursor& cursor() const { return cursor_; }
  /// Empty if it is missing.
  std::string field(const std::string& name) const;
  /// @return false: some are damaged
  bool read_fields(Fields& fields) const;

 private:
  struct Close {
    void operator()(sd_journal* journal) const { sd_journal_close(journal); }
  };

  /// @param moved the result of a step
  /// @return empty if there was no entry
  core::Result<Cursor> cursor_after(int moved) const;
  core::Result<Cursor> seek_next();

  const std::string directory_;
  Cursor cursor_;
  const OnLoss on_loss_;
  std::unique_ptr<sd_journal, Close> journal_;
  bool is_positioned_ = false;
};

}  // namespace flexi::connectors::journald
