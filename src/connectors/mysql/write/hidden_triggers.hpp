// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mirror's triggers would repeat effects that arrive as changes, but the catalog may show them only to a user with
// the privilege TRIGGER. MariaDB counts the triggers that a session fires, so there the transaction fails before its
// commit. MySQL has no such counter, and gets a warning.

#include <optional>
#include <string>
#include <string_view>

#include "connectors/mysql/write/session.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::mysql {

/// @param version as in 10'11'16
bool mariadb_hides_triggers(unsigned long version);
/// @param grant a line of SHOW GRANTS
/// @return whether it gives TRIGGER on the database, or on one of its tables
bool grants_trigger(std::string_view grant, std::string_view database);

/// Lifetime/threads: one destination
class HiddenTriggers {
 public:
  /// At the start of each delivery.
  core::Result<void> watch(WriteSession& session, const std::string& database, const core::Diagnostics& diagnostics);
  /// Before a commit.
  /// @return conflict if a trigger has fired since watch() or the last call
  core::Result<void> check(WriteSession& session);

 private:
  bool has_read_grants_ = false;
  std::optional<std::string> fired_;  ///< the session's counter; none: it is not watched
};

}  // namespace flexi::connectors::mysql
