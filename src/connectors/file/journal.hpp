// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <unordered_set>
#include <vector>

#include "connectors/file/open_file.hpp"
#include "core/result.hpp"

namespace flexi::connectors::file {

/// Which messages a file has: beside "orders.jsonl" lies ".orders.jsonl.flexiconnect", with a line for each of its last batches, written before the batch.
/// So one that was cut short is known, and cut off, and a message that comes again is not written again. Several processes may write to one file: each
/// takes its turn.
/// Lifetime/threads: one thread
class Journal {
 public:
  struct Batch {
    std::string file{};  ///< identity_of() it: it may be rotated
    std::int64_t begin = 0, bytes = 0;
    std::uint32_t checksum = 0;
    std::vector<std::string> ids{};
  };
  explicit Journal(std::string path);

  /// Until done(), nobody else writes. Reads what others noted, and mends what one of them left behind when he was killed.
  core::Result<void> begin();
  void done();
  bool knows(const std::string& id) const { return known_.contains(id); }
  core::Result<void> note(Batch batch);
  /// The last batch was not written.
  void take_back();

 private:
  struct Line {
    Batch batch;
    std::int64_t at = 0;  ///< in the journal
  };
  core::Result<void> open();
  void read();
  core::Result<void> forget_what_has_gone();
  void mend_last();
  core::Result<void> shorten(std::int64_t kept_bytes);
  void cut_from(std::int64_t at);
  core::Error failed() const;

  const std::string path_, journal_path_;
  OpenFile journal_;
  std::int64_t end_ = 0;  ///< what was read and written of it
  std::deque<Line> lines_;
  std::unordered_multiset<std::string> known_;
};

}  // namespace flexi::connectors::file
