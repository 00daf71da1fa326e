// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sequences of records in bounded memory. Their temporary files have no names, so not even a kill leaves them behind.

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::tables {

/// Records are added, and then read in that order. None is empty.
class Spool {
 public:
  core::Result<void> add(std::string_view record);
  /// Ends adding, and starts reading at the first record.
  core::Result<void> rewind();
  /// @return valid until the next call; empty at the end
  core::Result<std::string_view> next();

 private:
  core::Result<void> write_block();

  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
  std::string block_;
  std::size_t position_ = 0;
  bool is_reading_ = false;
};

/// Records are added, and then read in the order of their bytes. None is empty.
class Sorter {
 public:
  explicit Sorter(std::size_t memory_bytes) : memory_bytes_(memory_bytes) {}
  core::Result<void> add(std::string_view record);
  /// Ends adding.
  core::Result<void> sort();
  /// As Spool::next().
  core::Result<std::string_view> next();

 private:
  struct Run {
    Spool records{};
    int merges = 0;
    std::string_view head{};
  };
  core::Result<void> write_run();
  core::Result<void> start_merge(std::size_t first_run);
  core::Result<void> advance(Run& run);
  static bool is_later(const Run* one, const Run* other) { return one->head > other->head; }

  std::size_t memory_bytes_;
  std::string unsorted_;
  std::vector<Run> runs_;
  std::vector<Run*> heap_;
  Run* current_ = nullptr;
};

}  // namespace flexi::tables
