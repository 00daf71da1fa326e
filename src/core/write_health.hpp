// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::core {

/// A capability of a SharedJournal, whose heartbeats can succeed while its commits fail.
/// Lifetime/threads: any thread
class WriteHealth {
 public:
  virtual ~WriteHealth() = default;
  /// Why messages cannot be stored, such as a full disk. Empty: nothing is known to prevent it. Does not block.
  virtual std::string write_failure() const = 0;
};

}  // namespace flexi::core
