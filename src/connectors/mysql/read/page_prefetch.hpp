// SPDX-License-Identifier: Apache-2.0
#pragma once

// InnoDB fetches the rows that a secondary index finds one page at a time, and waits for the disk each time. Further
// sessions cannot join the snapshot, but they can look up the same rows, so that several pages are requested at once.
// The reading session catches up with them, because it finds their pages in memory. Their results are not used.

#include <cstddef>
#include <string>
#include <thread>
#include <vector>

#include "connectors/mysql/address.hpp"
#include "connectors/mysql/catalog.hpp"

namespace flexi::connectors::mysql {

/// Failures are ignored, because the read works without it.
class PagePrefetch {
 public:
  /// Does nothing unless the server expects to find many of the table's rows by such an index.
  /// @param reader the session that reads the rows, and is idle
  /// @param sessions how many further ones it may open
  PagePrefetch(Connection& reader, const Address& address, const Table& table, const std::string& condition,
               std::size_t sessions);
  PagePrefetch(const PagePrefetch&) = delete;
  ~PagePrefetch();

 private:
  std::vector<std::jthread> threads_;
};

}  // namespace flexi::connectors::mysql
