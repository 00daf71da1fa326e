// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "core/result.hpp"
#include "runtime/config/options.hpp"

namespace flexi::stores::mongo {

struct MongoOptions {
  std::string uri{};
  std::string database = "logs";
  std::string collection = "logs";
  std::int64_t write_connections = 2;
  std::int64_t read_connections = 4;
  std::int64_t batch_entries = 1'000;
  std::int64_t queue_limit = 20'000;
  std::int64_t queue_bytes = 256 << 20;
  std::int64_t read_queue_limit = 1'000;
  std::chrono::milliseconds connect_timeout{2'000};
  std::chrono::milliseconds select_timeout{2'000};
  std::chrono::milliseconds socket_timeout{10'000};
  std::chrono::milliseconds check_interval{1'000};
  std::chrono::milliseconds retention{0};
  bool text_index = true;
  // Filled by the composition and by tests, no settings:
  std::chrono::milliseconds housekeeping_interval{10'000};  ///< between looks for what retention removes
  std::chrono::milliseconds retention_notice{600'000};      ///< from the warning that more than half would go to the first removal
  std::chrono::milliseconds checkpoint_interval{5'000};     ///< between two stored sums of the ledger, while there is something new
  std::chrono::milliseconds abandoned_after{600'000};       ///< a ledger slot that nobody has touched for so long is another's to close
  /// Called when MongoDB can't be used (why, in words that may be shown), and when it can again (no error).
  std::function<void(const core::Error*)> on_health = [](const core::Error*) {};

  bool configured() const { return !uri.empty(); }
  /// "host:port/database", without user and password: what may be shown.
  std::string where() const;
  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
};

}  // namespace flexi::stores::mongo
