// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "drivers/postgres/rows.hpp"

namespace flexi::drivers::postgres {

/// A connection for a thread that may wait: what the sources and destinations of others have. Each statement is a transaction unless it is told otherwise.
/// Lifetime/threads: one thread at a time
class BlockingConnection {
 public:
  /// @param keywords libpq's, of one host
  /// @param state    the SQLSTATE, where the server refuses
  static core::Result<std::unique_ptr<BlockingConnection>> open(std::map<std::string, std::string> keywords, std::chrono::milliseconds patience,
                                                                std::string& state);
  ~BlockingConnection();

  /// One statement; binary results.
  /// @return PostgreSQL's error as errors.hpp has it; Sent::maybe where nobody knows whether it was done, and the connection is of no use any more
  core::Result<Rows> ask(const std::string& sql, const std::vector<Value>& values, std::chrono::milliseconds patience);
  /// The SQLSTATE of the last statement that failed; empty: the connection did.
  const std::string& state() const { return state_; }
  bool is_broken() const;
  /// Until a channel that was LISTENed to has something to say, or the time has passed. @return whether it had
  core::Result<bool> wait_for_notice(std::chrono::milliseconds patience);

 private:
  struct Impl;
  explicit BlockingConnection(std::unique_ptr<Impl> impl);
  core::Error lost(const std::string& words);
  std::unique_ptr<Impl> impl_;
  std::string state_;
};

/// A name in a statement, whatever is in it.
std::string quoted_name(std::string_view name);

}  // namespace flexi::drivers::postgres
