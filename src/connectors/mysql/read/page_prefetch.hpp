// SPDX-License-Identifier: Apache-2.0
#pragma once

// InnoDB fetches the rows that a secondary index finds one page at a time, and waits for the disk each time. Further
// sessions cannot join the snapshot, but they can look up the same rows, so that several pages are requested at once.
// They stay only a little ahead of the reader, because a small buffer pool would evict the pages again. Their results
// are not used.

#include <cstddef>
#include <string>
#include <thread>
#include <vector>

#include "connectors/mysql/read/prefetch_queue.hpp"
#include "connectors/mysql/read/scanner.hpp"

namespace flexi::connectors::mysql {

/// Failures are ignored, because the read works without it.
class PagePrefetch {
 public:
  /// Does nothing unless the server expects to find many of the table's rows by such an index.
  /// @param reader is idle, and will read the rows that meet the condition without sorting them
  /// @param sessions how many further ones it may open
  PagePrefetch(Scanner& reader, const std::string& condition, std::size_t sessions);
  PagePrefetch(const PagePrefetch&) = delete;
  ~PagePrefetch();

  /// For each row that the reader receives.
  void count_row();

 private:
  PrefetchQueue queue_;
  std::size_t read_rows_ = 0;
  std::vector<std::jthread> threads_;
};

}  // namespace flexi::connectors::mysql
