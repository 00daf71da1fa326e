// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "tables/write/replacement.hpp"

namespace flexi::apps {

/// Connects to a destination's server while the source's tables are being listed. The connection waits in the
/// connector's pool, which lasts as long as this object or another table of that login. Failures are ignored, because
/// the first use of the destination reports them.
class EarlyConnection {
 public:
  /// @param url of any destination; it does nothing unless that is a database server
  explicit EarlyConnection(const std::string& url);

  /// Before the destination is used.
  void wait();

 private:
  std::unique_ptr<tables::ReplaceableTable> table_;
  std::jthread thread_;  ///< last, because it uses the table
};

}  // namespace flexi::apps
